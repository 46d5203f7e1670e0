import { expect } from "vitest";
import { webImage } from "../../../packaging/upstream/images/names.ts";
import { k8s } from "../../expect-node.ts";
import type { Host } from "../../hosts/types.ts";

const [repository, tag] = webImage.split(":");
const claim = (name: string): string =>
  `apiVersion: v1\nkind: PersistentVolumeClaim\nmetadata: { name: ${name} }\nspec: { accessModes: [ReadWriteOnce], storageClassName: none, resources: { requests: { storage: 1Mi } } }\n`;

/** Writes Helm's own starter chart with a claim, its values, and a nested folder of manifests below /root. */
export async function writeShop(host: Host): Promise<void> {
  await host.run("/snap/k8s/current/bin/helm", "create", "/root/web");
  await host.writeFile("/root/web/templates/claim.yaml", claim("web-data"));
  await host.writeFile("/root/values.yaml", `image: { repository: ${repository}, tag: "${tag}" }\n`);
  await host.writeFile(
    "/root/manifests/a/b/objects.yml",
    "\uFEFFapiVersion: shop.example/v1\r\nkind: Offer\r\nmetadata: { name: one, namespace: offers }\r\n---\r\napiVersion: v1\r\nkind: ConfigMap\r\nmetadata: { name: prices, namespace: offers }\r\n",
  );
  await host.writeFile(
    "/root/manifests/z.yaml",
    `apiVersion: v1
kind: Namespace
metadata: { name: offers }
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: offers.shop.example }
spec:
  group: shop.example
  scope: Namespaced
  names: { kind: Offer, plural: offers }
  versions: [{ name: v1, served: true, storage: true, schema: { openAPIV3Schema: { type: object } } }]
`,
  );
}

/** Runs `k8s addon`, which has to succeed. */
export async function addon(host: Host, ...argv: readonly string[]): Promise<string> {
  const { exitCode, stdout, stderr } = await k8s(host, ["addon", ...argv]);
  expect(exitCode, stderr).toBe(0);
  return stdout;
}

export async function shows(host: Host, pattern: RegExp): Promise<void> {
  const list = async () => (await k8s(host, ["addon", "list"])).stdout;
  await expect.poll(list, { timeout: 120_000, interval: 1_000 }).toMatch(pattern);
}
