import { execFile } from "node:child_process";
import { randomBytes } from "node:crypto";
import { cp, mkdir, open, rename, rm, truncate, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { temporaryFolder } from "../../../../../datastore/test/support/engine-process.ts";
import { freePorts } from "../../../../../datastore/test/support/free-ports.ts";
import { createDataLossCheck, findDataCrash } from "../../../../src/subsystems/recovery/find-data-loss.ts";
import { createTestCluster, etcdProgram } from "../../core/datastore/etcd/cluster.ts";

async function overwrite(file: string, at: number, bytes: number): Promise<void> {
  await using handle = await open(file, "r+");
  await handle.write(randomBytes(bytes), 0, bytes, at);
}

describe.skipIf(etcdProgram === undefined)("createDataLossCheck with a real etcd", () => {
  const stack = new AsyncDisposableStack();
  const wal = "member/wal/0000000000000000-0000000000000000.wal";
  let intact: string;
  beforeAll(async () => {
    const cluster = stack.use(await createTestCluster());
    const member = await cluster.member("n1");
    await vi.waitFor(() => cluster.members.list({ ...cluster.call(), settled: true }), { timeout: 60_000 });
    await member.kill();
    intact = member.data;
    // Without the space that etcd has reserved.
    await truncate(join(intact, wal), 65_536);
  });
  afterAll(() => stack.disposeAsync());

  /** Checks a copy of the data after a change. @param flags undefined: etcd is not started */
  async function check(change: (data: string) => Promise<unknown>, flags?: readonly string[], dataDir?: string) {
    await using folder = await temporaryFolder();
    const data = join(folder.path, "data");
    await cp(intact, data, { recursive: true, filter: (path) => !path.endsWith(".tmp") });
    await change(data);
    await writeFile(join(folder.path, "etcd"), `--data-dir=${dataDir ?? data}\n`);
    const [client = "", peer = ""] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`);
    const args = ["--data-dir", data, "--listen-peer-urls", peer, "--listen-client-urls", client];
    args.push("--advertise-client-urls", client, ...(flags ?? []));
    const start = () =>
      new Promise<string[]>((resolve) => {
        execFile(etcdProgram ?? "", args, { timeout: 30_000 }, (_error, _output, log) => resolve(log.split("\n")));
      });
    const log = flags === undefined ? [] : [...(await start()), ...(await start())];
    return await createDataLossCheck({
      paths: { args: folder.path, etcd: folder.path, snap: folder.path, snapCommon: folder.path },
      services: { status: async () => ({ state: "starting" }), logs: async () => log },
      ageOf: async () => undefined,
    })(AbortSignal.timeout(60_000));
  }

  const remove = (data: string) => rm(data, { recursive: true });

  test.each([
    ["a missing directory", remove],
    ["an empty directory", (data: string) => remove(data).then(() => mkdir(data))],
    ["an empty WAL", (data: string) => truncate(join(data, wal))],
  ])("reports %s", async (_what, change) => {
    expect(await check(change)).toContain("is missing or unreadable");
  });

  test.each([
    ["a truncated database", (data: string) => truncate(join(data, "member/snap/db"), 100)],
    ["overwritten pages", (data: string) => overwrite(join(data, "member/snap/db"), 8_192, 65_536)],
    [
      "a WAL without its first file",
      (data: string) => rename(join(data, wal), join(data, wal.replace("0-", "1-").replace("0.wal", "9.wal"))),
    ],
    ["an overwritten WAL", (data: string) => overwrite(join(data, wal), 120, 8)],
  ])("reports %s", async (_what, change) => {
    expect(await check(change, [])).toContain("etcd cannot start with its data");
  });

  test("does not blame the data for a wrong argument, and ignores the user's own directory", async () => {
    expect(
      await check(async () => {}, ["--cert-file", "/missing", "--listen-client-urls", "https://127.0.0.1:0"]),
    ).toBeUndefined();
    expect(await check(remove, undefined, "/mnt/etcd")).toBeUndefined();
  });
});

describe("findDataCrash", () => {
  const crash = (error: string) => [
    `{"level":"panic","msg":"failed to open database","error":"${error}"}`,
    "panic: failed to open database",
  ];
  const damaged = crash("invalid database");

  test("needs two crashes in a row, and no successful start since", () => {
    expect(findDataCrash([...damaged, ...damaged])).toBe("panic: failed to open database");
    expect(findDataCrash(damaged)).toBeUndefined();
    expect(findDataCrash([...damaged, ...damaged, '{"msg":"ready to serve client requests"}'])).toBeUndefined();
  });

  test.each(["no space left on device", "permission denied", "input/output error"])("ignores %s", (error) => {
    expect(findDataCrash([...crash(error), ...crash(error)])).toBeUndefined();
  });
});
