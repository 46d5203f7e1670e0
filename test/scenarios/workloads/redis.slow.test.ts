import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { stringify } from "yaml";
import { becomesReady, bootstrap, kubectl } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Host } from "../../hosts/types.ts";
import { createNode } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { deployRedis, type RedisGroup, settles } from "./redis-group.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const config = stringify({
  "cluster-config": { network: { enabled: true }, dns: { enabled: true }, "local-storage": { enabled: true } },
});

describe.skipIf(reason !== undefined)("Redis with Sentinel under Pebble", () => {
  let host: Host;
  let redis: RedisGroup;
  beforeAll(async () => {
    const images = ["coredns", "local-path-provisioner", "busybox"] as const;
    host = await createNode({ staged: await stagedForTests({ images }) });
    await bootstrap(host, config);
    await becomesReady(host);
    redis = await deployRedis(host);
  });
  afterAll(() => host?.[Symbol.asyncDispose]());

  test("has a master that clients find, and Pebble as its first process", async () => {
    const master = await redis.settled();
    await redis.takesWrites();
    const first = await redis.inPod(master, "tr '\\0' ' ' </proc/1/cmdline");
    expect(first).toBe("pebble run --create-dirs --http :38813 --verbose ");
    const services = await redis.follow("k8s kubectl exec redis-0 -c redis -- pebble services");
    expect(services).toMatch(/^redis +enabled +active /m);
  });

  test("survives a killed master, and one whose Pod is deleted", async () => {
    const isRedis = "read -r name <$each/comm && [ $name = redis-server ]";
    const killRedis = `for each in /proc/[0-9]*; do if ${isRedis}; then kill -9 \${each#/proc/}; fi; done`;
    const first = await redis.settled();
    await redis.survives("redis-server killed", () => redis.inPod(first, killRedis));
    const second = await redis.settled();
    await redis.survives("Pod deleted", () => kubectl(host, "delete", "pod", second));
    expect(await redis.settled()).not.toBe(second);
    const third = await redis.settled();
    await redis.survives("Pod deleted by force", () => kubectl(host, "delete", "pod", third, "--force"));
  });

  test("survives the end of all Pods at once, and of the node", async () => {
    await redis.survives("all Pods deleted", () => kubectl(host, "delete", "pod", "-l", "app=redis"));
    await redis.survives("node switched off and on", async () => {
      await host.powerOff();
      await host.boot();
    });
    await redis.survives("power cut", async () => {
      await host.cutPower();
      await host.boot();
    });
  });

  test("grows to five and shrinks to three, which then elect a master without the others", async () => {
    await redis.survives("scaled to 5", () => redis.follow("k8s kubectl scale statefulset redis --replicas=5"), 5);
    await redis.survives("scaled to 3", () => kubectl(host, "scale", "statefulset", "redis", "--replicas=3"));
    const master = await redis.settled();
    await redis.survives("Pod deleted by force", () => kubectl(host, "delete", "pod", master, "--force"));
  });

  test("keeps its data when the master loses its volume", async () => {
    const master = await redis.settled();
    await redis.survives("volume lost", async () => {
      await kubectl(host, "delete", "pvc", `data-${master}`, "--wait=false");
      await kubectl(host, "delete", "pod", master, "--force");
    });
  });

  test("takes a new password", async () => {
    const password = Buffer.from('new "pass\\word" $1').toString("base64");
    await kubectl(host, "patch", "secret", "redis", "-p", JSON.stringify({ data: { password } }));
    await redis.follow("k8s kubectl delete pod -l app=redis");
    await redis.settled();
  });

  test("runs a Pod as Juju makes it, whose operator starts Redis through Pebble's API", async () => {
    await host.writeFile("/root/operator.yaml", await readFile(join(import.meta.dirname, "operator.yaml")));
    await kubectl(host, "apply", "-f", "/root/operator.yaml");
    const rrr = (...argv: string[]) => kubectl(host, "-n", "rrr", ...argv);
    await rrr("rollout", "status", "statefulset/redis-k8s", "--timeout=300s");
    const names = "jsonpath={.spec.containers[*].name}";
    expect(await rrr("get", "pod", "redis-k8s-0", "-o", names)).toBe("charm redis sentinel");
    const run = (container: string, script: string) =>
      rrr("exec", "redis-k8s-0", "-c", container, "--", "sh", "-c", script);
    const pebble = (container: string, command: string) =>
      run("charm", `PEBBLE_SOCKET=/charm/containers/${container}/pebble.socket /charm/bin/pebble ${command}`);
    expect(await run("charm", "/charm/bin/pebble services")).toMatch(/^container-agent +enabled +active /m);
    await pebble("sentinel", "push --user=redis --group=redis /agent/sentinel.conf /tmp/sentinel.conf");
    for (const name of ["redis", "sentinel"]) {
      await pebble(name, `add ${name} /agent/${name}.yaml`);
      expect(await pebble(name, "services")).toMatch(new RegExp(`^${name} +enabled +inactive `, "m"));
      await pebble(name, "replan");
      expect(await pebble(name, "services")).toMatch(new RegExp(`^${name} +enabled +active `, "m"));
      expect(await run(name, "grep -h Uid /proc/[0-9]*/status")).toContain("999");
    }
    const master = () => run("sentinel", "redis-cli --raw -p 26379 sentinel master redis-k8s");
    await expect.poll(master, settles).toMatch(/^flags\nmaster$/m);
  });
});
