import { expect, test } from "vitest";
import type { ServiceFiles } from "../../../../../src/core/host/services/service-files.ts";
import { createPreview } from "../../../../../src/subsystems/configuration/change/preview.ts";
import { aBootstrapInput } from "../../../../support/bootstrap-input.ts";

const node = aBootstrapInput({ kubernetes: true });
const worker = {
  id: "w",
  name: "w1",
  role: "worker" as const,
  state: "active",
  addresses: ["192.0.2.20"],
  k8sdAddress: "192.0.2.20:6400",
};
/** State of this node: kubelet's arguments were changed manually, so that they do not change. */
const files: Pick<ServiceFiles, "preview" | "isOutdated"> = {
  preview: async ({ name }) => ({ paths: name === "kube-apiserver" ? ["/args/kube-apiserver"] : [], edits: [] }),
  isOutdated: async () => false,
};
const preview = createPreview({ self: () => node, members: () => [{ ...worker, id: node.nodeId }, worker], files });

test("lists the changed files and services of each node", async () => {
  const config = { ...node.config, kubelet: { ...node.config.kubelet, "cluster-domain": "other.local" } };
  const { args, kubeletConfig } = node.spec.paths;
  expect(await preview(config)).toEqual([
    { node: "n1", files: ["/args/kube-apiserver"], services: ["kube-apiserver"] },
    { node: "w1", files: [`${args}/kubelet`, kubeletConfig], services: ["kubelet"] },
  ]);
});

test("lists no changes on other nodes for features", async () => {
  const effects = await preview({ ...node.config, dns: { ...node.config.dns, enabled: true } });
  expect(effects.map((effect) => effect.node)).toEqual(["n1"]);
});

test("lists keepalived on the control planes for a virtual IP", async () => {
  const effects = await preview({ ...node.config, api: { "virtual-ip": "192.0.2.100" } });
  expect(effects).toMatchObject([{ node: "n1", services: ["kube-apiserver", "k8s-virtual-ip"] }]);
});
