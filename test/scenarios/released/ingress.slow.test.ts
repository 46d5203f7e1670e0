import { readFile } from "node:fs/promises";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { kubectl } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Host } from "../../hosts/types.ts";
import { createNodeNetwork } from "../../node.ts";
import { releasedFile } from "../../released/known.ts";
import { visitSites } from "../../released/sites.ts";
import { stagedForTests } from "../../stage.ts";
import { hasNote, request, soon } from "../features/site.ts";
import { featureMessages } from "../features/visitor.ts";
import { openNode } from "./open.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

describe.skipIf(reason !== undefined)("a cluster of e00997b8 with Ingresses, after an upgrade", () => {
  const stack = new AsyncDisposableStack();
  let host: Host;

  beforeAll(async () => {
    const staged = await stagedForTests({ images: ["traefik"] });
    const network = stack.use(await createNodeNetwork(staged));
    host = stack.use(await openNode("e00997b8", "control-plane-ingress", { name: "n1", staged, network }));
  });
  afterAll(() => stack.disposeAsync());

  test("serves exactly what it served before", async () => {
    const before = JSON.parse(await readFile(releasedFile("e00997b8", "pages.json"), "utf8"));
    // The released daemon's message named no place.
    await expect.poll(() => featureMessages(host, "ingress"), soon).toEqual([expect.stringContaining("node ports")]);
    await kubectl(host, "rollout", "status", "daemonset/ck-traefik", "-n", "kube-system", "--timeout=110s");
    await expect.poll(() => visitSites(host), { ...soon, interval: 5_000 }).toEqual(before);
  });

  test("names the keys for what it does not serve", async () => {
    await hasNote(host, /default\/password: is open to everyone: .*k8s set ingress\.compatibility=true/);
    await hasNote(host, /default\/classless: is not served: .*k8s set ingress\.default-class=true/);
  });

  test("serves like a new cluster with these keys", async () => {
    const keys = ["default-class", "compatibility", "https-redirect"].map((key) => `ingress.${key}=true`);
    await host.run("k8s", "set", ...keys, "load-balancer.node-addresses=true", "gateway.all-listeners=true");
    const expected = { classless: 200, nginx: 200, own: 200, annotated: 200, tls: 308, password: 403 };
    for (const [name, code] of Object.entries(expected)) {
      await expect
        .poll(() => request(host, host, `http://${name}.test`), { ...soon, message: name })
        .toMatch(`${code} `);
    }
    await expect.poll(() => request(host, host, "http://gateway.test:8081"), soon).toMatch("200 ");
  });
});
