import { fork } from "node:child_process";
import { once, setMaxListeners } from "node:events";
import { mkdtempDisposable, readFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { build } from "rolldown";
import { repeatCalls } from "./http2-client.ts";
import { type Figure, figure, median } from "./result.ts";

const implementations = ["k8sd", "node:http2", "@grpc/grpc-js"] as const;
const method = "/etcdserverpb.KV/Range";
const responseBytes = 512;
const connections = 16;
const concurrencies = [256, 16] as const;
/** Number of times that the servers alternate, so that other load on the machine affects all of them. */
const rounds = 3;
const roundMs = 1_500;
const warmUpMs = 3_000;
const deadlineMs = 30_000;

/** The settings of snap/bin/k8s-datastore. */
const execArgv = ["--max-semi-space-size=4", "--max-old-space-size=256"];
const env = { MALLOC_ARENA_MAX: "1", MALLOC_TRIM_THRESHOLD_: "131072", MALLOC_MMAP_THRESHOLD_: "131072" };

interface Round {
  readonly perSecond: number;
  /** User and system time of the server for each request. */
  readonly cpuMicroseconds: number;
}

type Server = Awaited<ReturnType<typeof startServer>>;

/**
 * Compares the gRPC server of k8s-datastore with node:http2 and grpc-js. Each runs in its own process and returns a constant,
 * so the figures show only the cost of the protocol. The reference of each ratio is k8sd's server.
 */
export async function benchHttp2(): Promise<readonly Figure[]> {
  await using stack = new AsyncDisposableStack();
  const program = await bundleServer(stack.use(await mkdtempDisposable(join(tmpdir(), "k8sd-bench-"))).path);
  const servers: Server[] = [];
  for (const name of implementations) servers.push(stack.use(await startServer(program, name)));
  for (const server of servers) await measure(server, concurrencies[0], warmUpMs);

  const figures: Figure[] = [];
  const compare = (what: string, unit: Figure["unit"], values: readonly number[]): void => {
    const [reference = Number.NaN] = values;
    for (const [at, value] of values.entries()) {
      figures.push(figure(`${what}: ${implementations[at]}`, value, unit, at === 0 ? {} : { reference }));
    }
  };
  for (const clients of concurrencies) {
    const results = servers.map((): Round[] => []);
    for (let round = 0; round < rounds; round++) {
      for (const [at, server] of servers.entries()) results[at]?.push(await measure(server, clients, roundMs));
    }
    const medians = (field: keyof Round) => results.map((all) => median(all.map((round) => round[field])));
    compare(`CPU time per request, ${clients} clients`, "µs", medians("cpuMicroseconds"));
    compare(`requests, ${clients} clients`, "1/s", medians("perSecond"));
  }
  compare("peak memory", "MiB", await Promise.all(servers.map((server) => server.peakMiB())));
  return figures;
}

/** Bundled like the shipped program, because running TypeScript sources takes more memory than the servers do. */
async function bundleServer(dir: string): Promise<string> {
  await build({
    input: join(import.meta.dirname, "http2-server.ts"),
    platform: "node",
    resolve: { conditionNames: ["source", "node", "import"] },
    output: { dir, format: "esm", entryFileNames: "server.mjs", chunkFileNames: "[name].mjs" },
  });
  return join(dir, "server.mjs");
}

async function startServer(program: string, name: string) {
  const child = fork(program, [name, method, String(responseBytes)], { execArgv, env });
  const message = async <T>(): Promise<T> =>
    (await once(child, "message", { signal: AbortSignal.timeout(deadlineMs) }))[0];
  const port = await message<number>().catch((error: unknown) => {
    child.kill();
    throw error;
  });
  return {
    port,
    usage(): Promise<NodeJS.ResourceUsage> {
      child.send("usage");
      return message();
    },
    /** Not maxRSS, which includes the peak of the parent process before the fork. */
    async peakMiB(): Promise<number> {
      return Number(/^VmHWM:\s+(\d+)/m.exec(await readFile(`/proc/${child.pid}/status`, "utf8"))?.[1]) / 1024;
    },
    [Symbol.dispose](): void {
      child.kill();
    },
  };
}

async function measure(server: Server, clients: number, ms: number): Promise<Round> {
  const cpuTime = () => server.usage().then(({ userCPUTime, systemCPUTime }) => userCPUTime + systemCPUTime);
  const before = await cpuTime();
  const began = performance.now();
  const signal = AbortSignal.timeout(ms + deadlineMs);
  setMaxListeners(2 * connections, signal);
  const calls = { port: server.port, method, responseBytes, concurrency: clients / connections, ms, signal };
  const counts = await Promise.all(Array.from({ length: connections }, () => repeatCalls(calls)));
  const requests = counts.reduce((sum, count) => sum + count, 0);
  const seconds = (performance.now() - began) / 1000;
  return { perSecond: requests / seconds, cpuMicroseconds: ((await cpuTime()) - before) / requests };
}
