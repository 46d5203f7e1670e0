import { once } from "node:events";
import { mkdir, mkdtempDisposable, writeFile } from "node:fs/promises";
import { type AddressInfo, createServer } from "node:net";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { pino } from "pino";
import { describe, expect, test } from "vitest";
import { createPaths, type Paths } from "../../../src/core/host/paths.ts";
import { createIdentityStore } from "../../../src/core/node-db/identity.ts";
import { createJournal } from "../../../src/core/node-db/journal.ts";
import { openNodeDb } from "../../../src/core/node-db/node-db.ts";
import { operationType, storedAsIs } from "../../../src/core/operations/plan.ts";
import { writePlan } from "../../../src/core/operations/stored-plan.ts";
import { runDaemon } from "../../../src/daemon/daemon.ts";
import { planLeave, storedLeave } from "../../../src/subsystems/membership/leave/plan.ts";
import { aBootstrapInput } from "../../support/bootstrap-input.ts";

/** A daemon in this process with its state and services in a directory of its own. */
async function withDaemon(
  layer: string | undefined,
  asked: AbortSignal,
  check: (ended: Promise<void>, paths: Paths) => Promise<void>,
  prepare?: (paths: Paths) => Promise<void>,
): Promise<void> {
  await using directory = await mkdtempDisposable(join(tmpdir(), "k8sd-daemon-"));
  const root = directory.path;
  const options = { root, snap: join(root, "snap"), snapCommon: join(root, "common") };
  const paths = createPaths(options);
  const { layers } = paths.supervisor;
  await mkdir(layers, { recursive: true });
  if (layer !== undefined) await writeFile(join(layers, "500-site.yaml"), layer);
  await prepare?.(paths);
  const daemon = {
    ...options,
    snapData: undefined,
    snapInstance: undefined,
    stateDir: undefined,
    serviceManager: "supervisor",
    kubernetes: false,
    logLevel: "silent",
    socketGroup: undefined,
    drainTimeoutMs: 100,
    faultDirectory: undefined,
    certificateLifetimeMs: undefined,
  } as const;
  await check(runDaemon(daemon, pino({ level: "silent" }), asked), paths);
}

const running = (): AbortSignal => new AbortController().signal;
const site = (onEnd: string) =>
  `services:\n  vital: {override: replace, command: sh -c 'exit 3', startup: enabled, ${onEnd}}\n`;

describe("k8sd", () => {
  test("can be stopped during its start", async () => {
    await withDaemon(undefined, AbortSignal.abort(), async (ended) => {
      await expect(ended).resolves.toBeUndefined();
    });
  });

  test("fails when a service fails that it depends on", async () => {
    await withDaemon(site("on-failure: shutdown"), running(), async (ended) => {
      await expect(ended).rejects.toMatchObject({ kind: "unavailable", message: "cannot continue without vital" });
    });
  });

  test("ends without an error when a service ends as intended", async () => {
    await withDaemon(site("on-failure: success-shutdown"), running(), async (ended) => {
      await expect(ended).resolves.toBeUndefined();
    });
  });

  test("finishes the interrupted leave of a copy without a word to the cluster", async () => {
    let calls = 0;
    const cluster = createServer((socket) => {
      calls += 1;
      socket.destroy();
    }).listen(0, "127.0.0.1");
    await once(cluster, "listening");
    const k8sdAddress = `127.0.0.1:${(cluster.address() as AddressInfo).port}`;
    const { spec: _computed, ...record } = aBootstrapInput({ kubernetes: false });
    const via = { addresses: [k8sdAddress], fingerprint: "00" };
    // Its certificates are deleted already.
    const node = { ...record, name: "w", role: "worker", addresses: ["192.0.2.10"], k8sdAddress, via };
    const joined = {
      operation: operationType("join"),
      requestId: "join",
      input: { ...node, skewMs: 0 },
      commit: 0,
      result: {},
      steps: [{ kind: "announce", title: "Announce the node", args: null }],
    };
    const original = { name: "w", address: k8sdAddress };
    const leave = planLeave({ name: "w", cluster: "knows", original }, "leave");
    const prepare = async ({ nodeDb }: Paths) => {
      await mkdir(dirname(nodeDb), { recursive: true });
      using db = openNodeDb(nodeDb);
      createIdentityStore(db, storedAsIs()).commit({ id: "w", clusterId: "c", node }, 0);
      const journal = createJournal(db, Date.now);
      const begin = (kind: string, plan: string) => {
        journal.begin({ id: kind, requestId: kind, kind, plan, secret: undefined });
        journal.step(kind, 0, "done");
      };
      begin("join", writePlan(joined, storedAsIs()));
      journal.finish("join", "done", {});
      begin("leave", writePlan(leave, storedLeave));
    };
    const stop = new AbortController();
    const check = async (ended: Promise<void>, { nodeDb }: Paths) => {
      using db = openNodeDb(nodeDb);
      const state = () => createJournal(db, Date.now).byId("leave")?.state;
      await Promise.race([ended, expect.poll(state).toBe("done")]);
      expect(createIdentityStore(db, storedAsIs()).read()).toBeUndefined();
      stop.abort();
      await ended;
    };
    await withDaemon(undefined, stop.signal, check, prepare);
    cluster.close();
    expect(calls).toBe(0);
  });
});
