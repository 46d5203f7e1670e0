import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { temporaryFolder } from "../support/engine-process.ts";
import { bytes, defaults, type EtcdCalls, etcdCalls } from "./support/etcd-calls.ts";
import { openConnection } from "./support/grpc-client.ts";
import { startEngine } from "./support/servers.ts";
import { mountSmallDisk } from "./support/small-disk.ts";

/** The disk is full before this many puts. */
const mostPuts = 20_000;

test("k8s-datastore starts on a full disk and has all acknowledged writes", async (context) => {
  await using folder = await temporaryFolder();
  const dataDir = join(folder.path, "disk");
  mkdirSync(dataDir);
  await using disk = await mountSmallDisk(dataDir, 64);
  if (!disk) return context.skip("needs CAP_SYS_ADMIN to mount a small disk");
  let acknowledged = 0;
  // Smaller and smaller values fill the log to its last page.
  for (const size of [24_000, 1_000, 1]) {
    await using engine = await startEngine({ dataDir: join(dataDir, "data"), within: disk.within });
    using connection = disposable(openConnection(engine.endpoint));
    const calls = etcdCalls(connection);
    expect(await count(calls)).toBe(acknowledged);
    disk.fill();
    acknowledged += await putUntilRefused(calls, acknowledged, size);
    await engine.kill("SIGKILL");
  }
  // A start must not use disk space, because a service manager repeats it.
  for (let start = 0; start < 8; start++) {
    await using engine = await startEngine({ dataDir: join(dataDir, "data"), within: disk.within });
    await engine.kill("SIGKILL");
  }
  await using engine = await startEngine({ dataDir: join(dataDir, "data"), within: disk.within });
  using connection = disposable(openConnection(engine.endpoint));
  expect(await count(etcdCalls(connection))).toBe(acknowledged);
  disk.free();
  await etcdCalls(connection).put({ ...defaults.put, key: bytes("after the disk has space"), value: bytes("x") });
});

function disposable<C extends { close(): void }>(connection: C): C & Disposable {
  return Object.assign(connection, { [Symbol.dispose]: () => connection.close() });
}

async function putUntilRefused(calls: EtcdCalls, from: number, size: number): Promise<number> {
  const value = Buffer.alloc(size, "x");
  for (let done = 0; done < mostPuts; done++) {
    try {
      await calls.put({ ...defaults.put, key: bytes(`k${from + done}`), value });
    } catch {
      return done;
    }
  }
  throw new Error(`the disk is not full after ${mostPuts} values of ${size} bytes`);
}

async function count(calls: EtcdCalls): Promise<number> {
  const span = { key: bytes("k"), rangeEnd: bytes("l") };
  return Number((await calls.range({ ...defaults.range, ...span, countOnly: true })).count);
}
