import { runCommand } from "../../packaging/upstream/run-command.ts";
import type { DatastorePrograms } from "./datastore-programs.ts";
import type { System } from "./datastore-systems.ts";

/** Calls per second, and times in milliseconds. */
export interface Rate {
  readonly perSecond: number;
  readonly p50: number;
  readonly p99: number;
}

export interface Load {
  /** Puts 512-byte values into 100,000 keys, with etcd's benchmark tool. */
  put(system: System, clients: number): Promise<Rate>;
  /** Reads one key, with etcd's benchmark tool. */
  get(system: System, clients: number): Promise<Rate>;
  /** Reads 500 keys, with etcd's benchmark tool. */
  list(system: System, clients: number): Promise<Rate>;
  /** Creates keys in transactions like kube-apiserver, with the client in packaging/upstream/modules/go-load. */
  create(system: System, clients: number): Promise<Rate>;
  mix(system: System): Promise<Rate>;
  watch(system: System): Promise<Rate>;
  fill(system: System, keys: number): Promise<Rate>;
  compact(system: System): Promise<number>;
}

const deadlineMs = 120_000;
/** Number of calls per run: enough for stable results, and few enough to alternate between the systems. */
const calls = { put: { 1: 1_500, 16: 8_000, 256: 20_000 }, get: { 1: 3_000, 16: 12_000, 256: 30_000 } };
const lists = { 1: 500, 16: 1_500, 256: 2_500 };
const seconds = { create: 2, mix: 3 };

const of = (table: Readonly<Record<number, number>>, clients: number): number => table[clients] ?? 1_000;
/** etcd's tool writes binary numbers as keys. Two fifths of them are in this range. */
const firstKey = "\u0080";
const lastKey = "\u{10ffff}";

export function createLoad({ benchmark, load }: DatastorePrograms): Load {
  const signal = new AbortController().signal;
  let runs = 0;

  async function runBenchmark(system: System, clients: number, args: readonly string[]): Promise<Rate> {
    const conns = String(Math.min(clients, 16));
    const common = ["--endpoints", system.endpoint, "--clients", String(clients), "--conns", conns, "--precise"];
    return parseReport(await runCommand({ program: benchmark, args: [...common, ...args], signal, deadlineMs }));
  }

  async function runLoad<T>(system: System, mode: string, args: readonly string[]): Promise<T> {
    const prefix = `/registry/run-${runs++}/`;
    const all = ["-endpoint", system.endpoint, "-mode", mode, "-prefix", prefix, ...args];
    return JSON.parse(await runCommand({ program: load, args: all, signal, deadlineMs })) as T;
  }

  return {
    put: (system, clients) =>
      runBenchmark(system, clients, [
        ...["put", "--total", String(of(calls.put, clients)), "--val-size", "512", "--key-size", "32"],
        ...["--key-space-size", "100000", "--sequential-keys"],
      ]),
    // The first key that `put` creates: the number 1 in the tool's encoding.
    get: (system, clients) =>
      runBenchmark(system, clients, ["range", "\u0002", "--total", String(of(calls.get, clients))]),
    list: (system, clients) =>
      runBenchmark(system, clients, [
        ...["range", firstKey, lastKey, "--limit", "500", "--total", String(of(lists, clients))],
      ]),
    create: (system, clients) =>
      runLoad(system, "create", ["-clients", String(clients), "-seconds", String(seconds.create)]),
    mix: (system) => runLoad(system, "mix", ["-clients", "16", "-seconds", String(seconds.mix)]),
    watch: (system) => runLoad(system, "watch", ["-clients", "10", "-conns", "10", "-total", "100000"]),
    fill: (system, keys) => runLoad(system, "fill", ["-clients", "256", "-total", String(keys)]),
    compact: async (system) => (await runLoad<{ ms: number }>(system, "compact", [])).ms,
  };
}

/** Parses the text output of etcd's tool. */
function parseReport(text: string): Rate {
  const number = (pattern: RegExp): number => {
    const found = pattern.exec(text)?.[1];
    if (found === undefined) throw new Error(`cannot read the report of etcd's benchmark tool: ${text.slice(-500)}`);
    return Number(found);
  };
  if (/Error distribution/.test(text)) throw new Error(text.slice(text.indexOf("Error distribution")));
  return {
    perSecond: number(/Requests\/sec:\s+([\d.e+]+)/),
    p50: number(/50% in ([\d.e+-]+)/) * 1000,
    p99: number(/99% in ([\d.e+-]+)/) * 1000,
  };
}
