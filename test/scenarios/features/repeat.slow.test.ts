import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { becomesReady, bootstrap, k8s, kubectl } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Host } from "../../hosts/types.ts";
import { createNode } from "../../node.ts";
import { allImages, stagedForTests } from "../../stage.ts";
import { featureMessages, leavesNothing } from "./visitor.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

/** `K8SD_FEATURE_ROUNDS=20` for a long run. Afterwards nothing may change for half a minute for each round. */
const rounds = Number(process.env.K8SD_FEATURE_ROUNDS ?? 2);
const quietMs = rounds * 30_000;
const roundMs = 900_000;

const features = ["dns", "load-balancer", "gateway", "ingress", "local-storage", "metrics-server"] as const;
/** Kubernetes itself writes these again and again. */
const restless =
  /^(pods|events|endpoints|endpointslices|leases|nodes|replicasets|controllerrevisions|ipaddresses)\b|metrics\.k8s\.io$/;

describe.skipIf(reason !== undefined)("all features", () => {
  let host: Host;
  beforeAll(async () => {
    host = await createNode({ staged: await stagedForTests({ images: allImages }) });
    const balancer = "load-balancer: { enabled: false, cidrs: [10.77.0.200/32] }";
    await bootstrap(host, `cluster-config: { network: { enabled: true }, ${balancer} }`);
    await becomesReady(host);
  });
  afterAll(() => host?.[Symbol.asyncDispose]());

  /** Kills kube-apiserver while k8sd writes the objects. */
  async function change(verb: "enable" | "disable"): Promise<void> {
    const { exitCode, stderr } = await k8s(host, [verb, ...features]);
    expect(exitCode, stderr).toBe(0);
    await host.run("systemctl", "kill", "--signal=SIGKILL", "k8s-kube-apiserver");
  }
  async function work(): Promise<void> {
    const messages = async () => (await featureMessages(host, ...features)).map((message) => message?.split(" ")[0]);
    const all = features.map(() => expect.stringMatching(/^enabled,?$/));
    await expect.poll(messages, { timeout: 480_000, interval: 3_000 }).toEqual(all);
  }
  async function versions(): Promise<string> {
    const types = (await kubectl(host, "api-resources", "--verbs=list", "-o", "name")).trim().split("\n");
    const kinds = types.filter((type) => !restless.test(type)).join(",");
    const columns = "custom-columns=KIND:.kind,NAME:.metadata.name,VERSION:.metadata.resourceVersion";
    const own = ["--all-namespaces", "-l", "app.kubernetes.io/managed-by=k8sd", "--no-headers", "-o", columns];
    return kubectl(host, "get", kinds, ...own);
  }

  test.each(Array.from({ length: rounds }, (_, round) => round + 1))(
    "work after they were enabled, and leave nothing when they are disabled, round %i",
    async () => {
      await change("enable");
      await work();
      await change("disable");
      await expect
        .poll(() => kubectl(host, "get", "nodes").catch(() => ""), { timeout: 120_000, interval: 2_000 })
        .not.toBe("");
      for (const feature of [...features, "traefik"]) await leavesNothing(host, feature);
      await expect.poll(() => kubectl(host, "get", "crd", "-o", "name"), { interval: 3_000 }).toBe("");
    },
    roundMs,
  );

  test(
    "are not written again while nothing changes",
    async () => {
      await change("enable");
      await work();
      // The last status of a Deployment comes a moment after its Pods.
      let before = "";
      const settled = async () => {
        const [earlier, now] = [before, await versions()];
        before = now;
        return earlier === now;
      };
      await expect.poll(settled, { timeout: 180_000, interval: 10_000 }).toBe(true);
      await new Promise((resolve) => setTimeout(resolve, quietMs));
      expect(await versions()).toBe(before);
    },
    roundMs + quietMs,
  );
});
