import { cp, readFile } from "node:fs/promises";
import { join } from "node:path";
import { expect } from "vitest";
import { stringify } from "yaml";
import { kubectl } from "../../expect-node.ts";
import type { Host } from "../../hosts/types.ts";
import { redisImage } from "./redis-image.ts";
import { acceptedWrites, uptime, writerPod } from "./redis-writer.ts";

const repository = join(import.meta.dirname, "../../..");
const page = join(repository, "docs/pebble.md");

/** An election that failed is repeated after a minute. */
export const settles = { timeout: 300_000, interval: 3_000 };

const redisCli = "redis-cli --raw";
const view = [
  `${redisCli} role | sed -n '1p;4{/^connect/p}'`,
  `${redisCli} -p 26379 sentinel get-master-addr-by-name main | head -n 1`,
  `${redisCli} -p 26379 sentinel master main | sed -n '/^num-/{N;s/\\n/ /p}'`,
].join("; ");

export interface RedisGroup {
  /** Runs a command of the manual. */
  follow(command: string): Promise<string>;
  inPod(pod: string, script: string): Promise<string>;
  /** Waits until one Pod is master, and all others are its replicas. @returns its name */
  settled(size?: number): Promise<string>;
  /** Resolves when Redis has accepted a write that began after this call. */
  takesWrites(): Promise<void>;
  /** Does something to the group, prints for how long it took no writes, and looks for lost ones. */
  survives(what: string, event: () => Promise<unknown>, size?: number): Promise<void>;
}

/** Deploys the example with the manual's commands, and a client that writes all the time. */
export async function deployRedis(host: Host): Promise<RedisGroup> {
  const manual = await readFile(page, "utf8");

  async function follow(command: string): Promise<string> {
    expect(manual).toContain(`sudo ${command}`);
    const argv = ["sh", "-c", `cd /root && ${command}`];
    const { exitCode, stdout, stderr } = await host.tryRun(argv, { timeoutMs: 500_000 });
    expect(exitCode, `${command}\n${stdout}${stderr}`).toBe(0);
    return stdout;
  }

  const inPod = (pod: string, script: string): Promise<string> =>
    kubectl(host, "exec", pod, "-c", "redis", "--", "sh", "-c", script);

  /** What a Pod is, whom its sentinel takes for the master, and how many others it knows. */
  async function look(pod: string): Promise<string> {
    const text = await inPod(pod, view).catch(String);
    return text.trim().replaceAll("\n", " ").replaceAll(".redis.default.svc.cluster.local", "");
  }

  async function settled(size = 3): Promise<string> {
    const pods = Array.from({ length: size }, (_, index) => `redis-${index}`);
    const others = `num-slaves ${size - 1} num-other-sentinels ${size - 1}`;
    let master = "";
    const isSettled = async (): Promise<string> => {
      const found = await Promise.all(pods.map(look));
      master = pods[found.findIndex((text) => text.startsWith("master "))] ?? "";
      const wanted = pods.map((pod) => `${pod === master ? "master" : "slave connected"} ${master} ${others}`);
      return found.join("\n") === wanted.join("\n") ? "settled" : found.join("\n");
    };
    await expect.poll(isSettled, settles).toBe("settled");
    return master;
  }

  async function takesWrites(): Promise<void> {
    const now = await uptime();
    await expect.poll(async () => (await acceptedWrites(host)).at(-1)?.time ?? 0, settles).toBeGreaterThan(now + 1);
  }

  async function survives(what: string, event: () => Promise<unknown>, size = 3): Promise<void> {
    const start = await uptime();
    await event();
    const master = await settled(size);
    await takesWrites();
    const end = await uptime();
    const writes = (await acceptedWrites(host)).filter(({ time }) => time < end);
    const stored = new Set((await inPod(master, `${redisCli} smembers written`)).split("\n"));
    const times = writes.map(({ time }) => time).filter((time) => time > start - 2);
    const gap = Math.max(...times.slice(1).map((time, index) => time - (times[index] ?? time)));
    const lost = writes.filter(({ value }) => !stored.has(value));
    console.log(`${what}: no writes for ${gap.toFixed(1)} s, ${lost.length} of ${writes.length} lost`);
    expect(lost.filter(({ replicas }) => replicas > 0)).toEqual([]);
  }

  await cp(join(repository, "examples"), join(host.root, "root/examples"), { recursive: true });
  await host.writeFile("/root/redis.tar", await readFile((await redisImage()).archive));
  await follow("k8s images import redis.tar");
  await follow("sh examples/redis-sentinel/deploy.sh");
  await host.writeFile("/root/writer.yaml", stringify(writerPod(host.name)));
  await kubectl(host, "apply", "-f", "/root/writer.yaml");
  return { follow, inPod, settled, takesWrites, survives };
}
