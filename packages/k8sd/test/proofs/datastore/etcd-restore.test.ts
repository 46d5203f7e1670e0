import { join } from "node:path";
import { beforeAll, describe, expect, test } from "vitest";
import { ensureComponents } from "../../../../../packaging/upstream/ensure-components.ts";
import { startEtcd } from "../../../../datastore/test/proofs/support/servers.ts";
import { temporaryFolder } from "../../../../datastore/test/support/engine-process.ts";
import { freePort } from "../../../../datastore/test/support/free-ports.ts";
import { type RestoreOptions, restoreEtcd } from "../../../src/core/datastore/etcd/restore.ts";
import { createRun } from "../../../src/core/host/run.ts";
import { openStore } from "../../../src/subsystems/datastore/copy/store-access.ts";

/** etcd 3.6 moved the restore to etcdutl; both versions must work. */
describe.each([
  ["3.5", ["etcd-3.5"]],
  ["3.6", []],
])("restoreEtcd with etcd %s", (_, also) => {
  let bin: string;
  beforeAll(async () => {
    const components = await ensureComponents({ also, report: (line) => console.error(line) });
    bin = components.bin;
  });

  test("creates a new member with a higher revision, and compacts the older ones", {
    timeout: 120_000,
  }, async () => {
    await using place = await temporaryFolder();
    const before = join(place.path, "before");
    const put = (key: string) => ({ op: "put", key, value: "v" }) as const;
    let revision = 0;
    {
      await using etcd = await startEtcd(join(bin, "etcd"), before);
      await using store = openStore({ endpoints: [etcd.endpoint] });
      await store.data.txn({ success: [put("/a")] });
      ({ revision } = await store.data.txn({ success: [put("/b")] }));
      await etcd.kill("SIGTERM");
    }
    const ports = { client: await freePort(), peer: await freePort() };
    const programs: string[] = [];
    const run = createRun({ PATH: process.env.PATH ?? "" });
    const options: RestoreOptions = {
      bin,
      from: join(before, "member", "snap", "db"),
      to: join(place.path, "after"),
      name: "default",
      peerUrl: `http://127.0.0.1:${ports.peer}`,
      clusterToken: "another",
      signal: AbortSignal.timeout(240_000),
    };
    await restoreEtcd((argv, each) => {
      programs.push(argv[0] ?? "");
      return run(argv, each);
    }, options);
    expect(programs).toEqual([join(bin, "etcdutl")]);

    await using etcd = await startEtcd(join(bin, "etcd"), options.to, ports);
    await using store = openStore({ endpoints: [etcd.endpoint] });
    const found = await store.data.range({ prefix: "/" });
    expect(found.kvs.map(({ key }) => Buffer.from(key).toString())).toEqual(["/a", "/b"]);
    expect(found.revision).toBeGreaterThanOrEqual(revision + 1_000_000_000);
    await expect(store.data.range({ prefix: "/" }, { revision })).rejects.toThrow("compacted");
  });
});
