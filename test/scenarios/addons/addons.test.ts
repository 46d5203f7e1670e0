import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { parse } from "yaml";
import { bootstrap, k8s, kubectl, statusText } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Host } from "../../hosts/types.ts";
import { createNode, createNodeNetwork } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { commandsOf } from "../commands-of.ts";
import { addon, shows, writeShop } from "./shop.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

describe.skipIf(reason !== undefined)("add-ons", () => {
  const stack = new AsyncDisposableStack();
  let host: Host;
  beforeAll(async () => {
    const staged = await stagedForTests();
    host = stack.use(await createNode({ staged, network: stack.use(await createNodeNetwork(staged)), name: "n1" }));
    await writeShop(host);
    const page = await readFile(join(import.meta.dirname, "../../../docs/add-ons.md"), "utf8");
    const { addons } = parse(/```yaml\n(addons:.*?)```/s.exec(page)?.[1] ?? "") as { addons: unknown };
    await bootstrap(host, JSON.stringify({ "cluster-config": { network: { enabled: true } }, addons }));
  });
  afterAll(() => stack.disposeAsync());

  test("the bootstrap file brings up a chart and a folder of manifests", async () => {
    await shows(host, /offers +ready.*\nweb +ready/);
    expect(await kubectl(host, "get", "offers", "-n", "offers", "-o", "name")).toContain("one");
    expect(await statusText(host)).toContain("add-ons:\n  offers: ready\n  web: ready");
  });

  test("the commands of the manual preview, upgrade and remove, and keep the claim", async () => {
    let output = "";
    for (const command of await commandsOf("add-ons.md", "Commands")) {
      output += (await host.run("sh", "-c", `cd /root; ${command}`)).stdout;
    }
    expect(output).toContain("+  replicas: 2");
    expect(output).toContain("kept PersistentVolumeClaim shop/web-data");
    expect(await kubectl(host, "get", "deployments,pvc", "-n", "shop", "-o", "name")).toMatch(
      /^persistentvolumeclaim\/web-data\s*$/,
    );
  });

  test("the watched folder applies and prunes files, and names the line of a broken one", async () => {
    const folder = "/var/snap/k8s/common/addons";
    await host.writeFile(`${folder}/broken.yaml`, "kind: ConfigMap\napiVersion: v1\nmetadata:\n\tname: a\n");
    await host.writeFile(`${folder}/good.yml`, "kind: ConfigMap\napiVersion: v1\nmetadata: { name: good }\n");
    await shows(host, /good +ready.*broken\.yaml:4: /s);
    await host.run("rm", `${folder}/broken.yaml`, `${folder}/good.yml`);
    await shows(host, /^(?!.*(good|broken))name|^There are no/s);
    expect(await kubectl(host, "get", "configmaps", "-o", "name")).not.toContain("good");
  });

  test("an upgrade that does not become ready rolls back", async () => {
    const apply = ["apply", "web", "/root/web", "-n", "shop", "-f", "/root/values.yaml"];
    await addon(host, ...apply);
    const { exitCode, stderr } = await k8s(host, [
      "addon",
      ...apply,
      "--set",
      "image.tag=none",
      "--set",
      "image.pullPolicy=Never",
      "--chart-timeout",
      "5s",
    ]);
    expect([exitCode, stderr]).toEqual([1, expect.stringContaining("rolled back to revision 1")]);
    expect(await kubectl(host, "get", "deployment", "web", "-n", "shop", "-o", "jsonpath={..image}")).toMatch(/:1$/);
  });
});
