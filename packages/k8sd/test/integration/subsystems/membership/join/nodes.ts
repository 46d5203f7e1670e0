import { chmod, copyFile, mkdir, mkdtemp, readdir, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { type Logger, pino } from "pino";
import { expect, vi } from "vitest";
import { freePorts } from "../../../../../../datastore/test/support/free-ports.ts";
import { createHost } from "../../../../../src/core/host/create-host.ts";
import { createPaths, type Paths } from "../../../../../src/core/host/paths.ts";
import { runDaemon } from "../../../../../src/daemon/daemon.ts";
import { type Answer, call } from "../../../core/http/fixtures.ts";

const sources = resolve(import.meta.dirname, "../../../../..");

/** A daemon in this process with its own root directory, and with a real datastore but without Kubernetes. */
export interface TestNode extends AsyncDisposable {
  readonly name: string;
  readonly address: string;
  readonly paths: Paths;
  readonly faults: string;
  call(method: string, path: string, body?: object, headers?: Record<string, string>): Promise<Answer>;
  stop(): Promise<void>;
  start(): Promise<void>;
  /** Returns the node's files outside of its state directory, to check a clean-up. */
  leftovers(): Promise<readonly string[]>;
}

/** A port whose next port is also free, because the mesh uses the port after k8sd's. */
export async function freePort(): Promise<number> {
  const [port = 0] = await freePorts(2);
  return port;
}

/** @param fill creates files of an earlier daemon in the node's root directory before the first start */
export async function createNode(
  name: string,
  fill?: (paths: Paths, address: string) => Promise<void>,
  certificateLifetimeMs?: number,
  log: Logger = pino({ level: process.env.K8SD_TEST_LOG ?? "silent" }),
): Promise<TestNode> {
  const root = await mkdtemp(join(tmpdir(), "k8sd-join-"));
  const snap = join(root, "snap");
  const faults = join(root, "faults");
  const snapCommon = join(root, "common");
  await mkdir(join(snap, "bin"), { recursive: true });
  await mkdir(faults);
  await copyFile(join(sources, "../../snap/bin/run-service"), join(snap, "bin/run-service"));
  const engine = `#!/bin/sh\nexec ${process.execPath} -C source ${sources}/../datastore/src/main.ts "$@"\n`;
  await writeFile(join(snap, "bin/k8s-datastore"), engine);
  for (const program of ["run-service", "k8s-datastore"]) await chmod(join(snap, "bin", program), 0o755);
  const options = { root, snap, snapCommon, serviceManager: "supervisor" } as const;
  const paths = createPaths(options);
  const address = `127.0.0.1:${await freePort()}`;
  await fill?.(paths, address);
  let running: { readonly stop: AbortController; readonly ended: Promise<void> } | undefined;
  const node: TestNode = {
    name,
    address,
    paths,
    faults,
    call: (method, path, body, headers = {}) =>
      call(paths.controlSocket, method, path, { ...(body === undefined ? {} : { body }), headers }),
    start: async () => {
      const stop = new AbortController();
      const daemon = {
        ...options,
        snapData: undefined,
        snapInstance: undefined,
        stateDir: undefined,
        kubernetes: false,
        logLevel: "silent",
        socketGroup: undefined,
        drainTimeoutMs: 100,
        faultDirectory: faults,
        certificateLifetimeMs,
      };
      const ended = runDaemon(daemon, log, stop.signal);
      running = { stop, ended };
      const ready = async (): Promise<void> => {
        const { status } = await node.call("GET", "/core/1.0/ready");
        expect(status).toBe(200);
      };
      await Promise.race([vi.waitFor(ready, { timeout: 120_000, interval: 20 }), ended]);
    },
    stop: async () => {
      running?.stop.abort();
      await running?.ended;
      running = undefined;
    },
    leftovers: async () => {
      const below = await Promise.all(
        [paths.pki, paths.kubernetes, paths.args, paths.datastore, join(root, "etc")].map((directory) =>
          readdir(directory).catch(() => []),
        ),
      );
      return below.flat();
    },
    [Symbol.asyncDispose]: async () => {
      await node.stop();
      const host = createHost(options);
      await host.services.stop("k8s-datastore", AbortSignal.timeout(240_000));
      await host[Symbol.asyncDispose]();
      await rm(root, { recursive: true, force: true });
    },
  };
  await node.start();
  return node;
}

export async function bootstrap(node: TestNode): Promise<void> {
  const config = { "disable-system-tuning": true, "etcd-port": await freePort() };
  const answer = await node.call("POST", "/1.0/k8sd/cluster", { name: node.name, address: node.address, config });
  expect(answer.json.error).toBe("");
}

export async function token(node: TestNode, request: object): Promise<string> {
  const answer = await node.call("POST", "/1.0/k8sd/cluster/tokens", request);
  expect(answer.json.error).toBe("");
  return (answer.json.metadata as { token: string }).token;
}

export function joinRequest(node: TestNode, joinToken: string) {
  return { name: node.name, address: node.address, token: joinToken, config: "disable-system-tuning: true" };
}

export function joinCluster(node: TestNode, joinToken: string, headers: Record<string, string> = {}): Promise<Answer> {
  return node.call("POST", "/1.0/k8sd/cluster/join", joinRequest(node, joinToken), headers);
}

/** State of each member in the node's ledger. */
export async function membersOf(node: TestNode): Promise<Record<string, string>> {
  const { json } = await node.call("GET", "/1.0/k8sd/members");
  const { members } = json.metadata as { members: { name: string; state: string }[] };
  return Object.fromEntries(members.map(({ name, state }) => [name, state]));
}
