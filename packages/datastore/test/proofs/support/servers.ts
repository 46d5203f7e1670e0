import { spawn } from "node:child_process";
import { join } from "node:path";
import { ensureComponents } from "../../../../../packaging/upstream/ensure-components.ts";
import {
  type EngineProcess,
  type EngineProcessOptions,
  serverProcess,
  startEngine as startEngineProcess,
} from "../../support/engine-process.ts";
import { freePort } from "../../support/free-ports.ts";
import { defaults, etcdCalls } from "./etcd-calls.ts";
import { openConnection } from "./grpc-client.ts";

/** A server of the etcd v3 API: etcd or k8s-datastore. */
export type Server = EngineProcess;

export interface EngineOptions extends EngineProcessOptions {
  readonly dataDir: string;
  /** Default 0: any free port. */
  readonly port?: number;
  readonly args?: readonly string[];
}

/** Starts k8s-datastore and waits until it serves. */
export function startEngine({ dataDir, port = 0, args = [], ...options }: EngineOptions): Promise<Server> {
  const listen = ["--listen-client-urls", `http://127.0.0.1:${port}`];
  return startEngineProcess(["--data-dir", dataDir, ...listen, ...args], options);
}

/**
 * Starts etcd and waits until it serves. It runs without fsync, because only its responses matter here.
 * @param ports the ports of an earlier process, to start the same member again
 */
export async function startEtcd(
  program: string,
  dataDir: string,
  ports?: { readonly client: number; readonly peer: number },
): Promise<Server> {
  const { client, peer } = ports ?? { client: await freePort(), peer: await freePort() };
  const clientUrl = `http://127.0.0.1:${client}`;
  const peerUrl = `http://127.0.0.1:${peer}`;
  const args = ["--data-dir", dataDir, "--listen-client-urls", clientUrl, "--advertise-client-urls", clientUrl];
  args.push("--listen-peer-urls", peerUrl, "--initial-advertise-peer-urls", peerUrl, "--unsafe-no-fsync");
  args.push("--initial-cluster", `default=${peerUrl}`, "--log-level", "error");
  const child = spawn(program, args, { stdio: ["ignore", "pipe", "pipe"] });
  const etcd = { ...serverProcess(child), endpoint: clientUrl };
  const connection = openConnection(clientUrl);
  try {
    for (const deadline = Date.now() + 30_000; ; ) {
      const ready = await etcdCalls(connection)
        .range({ ...defaults.range, key: Buffer.from("a") }, 2_000)
        .catch(() => undefined);
      if (ready) return etcd;
      if (Date.now() > deadline || child.exitCode !== null) {
        await etcd.kill("SIGKILL");
        throw new Error(`etcd does not serve: ${etcd.output()}`);
      }
      await new Promise((resolve) => setTimeout(resolve, 50));
    }
  } finally {
    connection.close();
  }
}

/** Returns the paths of etcd and etcdctl. @param also `etcd-3.5` for that version */
export async function etcdPrograms(...also: string[]): Promise<{ readonly etcd: string; readonly etcdctl: string }> {
  const { bin } = await ensureComponents({ also, report: (line) => console.error(line) });
  return { etcd: join(bin, "etcd"), etcdctl: join(bin, "etcdctl") };
}
