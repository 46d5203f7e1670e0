import { mkdir, mkdtemp, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { createKubeClient } from "../../../../src/core/kube/kube-client.ts";
import { nodes } from "../../../../src/core/kube/resources.ts";
import { labelOwnNode } from "../../../../src/subsystems/configuration/label-own-node.ts";
import { startApiServer } from "../../core/kube/api-server.ts";

const versions = async () => ({ k8sd: "1.0.0", kubernetes: "1.37.3" });

test("labels in kubelet's arguments reach a Node that is registered already, and leave it again", async () => {
  await using api = await startApiServer();
  using kube = createKubeClient(api.kubeconfig);
  const args = await mkdtemp(join(tmpdir(), "k8sd-own-labels-"));
  const signal = AbortSignal.timeout(240_000);
  const controller = labelOwnNode({
    name: "n1",
    paths: { args, snap: args, snapCommon: args },
    versions,
    kube: async () => createKubeClient(api.kubeconfig),
  });
  const labelsWith = async (text: string) => {
    await writeFile(join(args, "kubelet"), text);
    await controller.reconcile(signal);
    return (await kube.get(nodes, { name: "n1" }, { signal })).metadata?.labels;
  };
  try {
    await controller.reconcile(signal);
    api.put("/api/v1/nodes/n1", { metadata: { name: "n1", labels: { mine: "1", "k8sd.io/role": "worker" } } });
    expect(await labelsWith('--node-labels="k8sd.io/role=worker"\n')).toEqual({ mine: "1", "k8sd.io/role": "worker" });
    const labels = { mine: "1", "k8sd.io/role": "worker", rack: "r1" };
    expect(await labelsWith('--node-labels="rack=r1,disk=ssd"\n')).toEqual({ ...labels, disk: "ssd" });
    expect(await labelsWith("")).toEqual({ ...labels, disk: "ssd" });
    expect(await labelsWith("--node-labels rack=r2\n")).toEqual({ ...labels, rack: "r2" });
    expect(await labelsWith("--v=2\n")).toEqual({ mine: "1", "k8sd.io/role": "worker" });
  } finally {
    await rm(args, { recursive: true });
  }
});

test("an annotation has the installed version, beside those of others", async () => {
  await using api = await startApiServer();
  using kube = createKubeClient(api.kubeconfig);
  const folder = await mkdtemp(join(tmpdir(), "k8sd-own-labels-"));
  const signal = AbortSignal.timeout(240_000);
  const reconcile = () => {
    const paths = { args: folder, snapCommon: folder, snap: join(folder, "current") };
    const client = async () => createKubeClient(api.kubeconfig);
    return labelOwnNode({ name: "n1", paths, kube: client, versions }).reconcile(signal);
  };
  const annotations = async () => (await kube.get(nodes, { name: "n1" }, { signal })).metadata?.annotations;
  try {
    await writeFile(join(folder, "kubelet"), "--v=2\n");
    await mkdir(join(folder, "x42"));
    await symlink("x42", join(folder, "current"));
    api.put("/api/v1/nodes/n1", { metadata: { name: "n1", annotations: { mine: "1" } } });
    await reconcile();
    const version = '{"revision":"x42","kubernetesVersion":"1.37.3"}';
    expect(await annotations()).toEqual({ mine: "1", "k8sd.io/version": version });
    await mkdir(join(folder, "x43"));
    await rm(join(folder, "current"));
    await symlink("x43", join(folder, "current"));
    await reconcile();
    expect((await annotations())?.["k8sd.io/version"]).toContain("x43");
  } finally {
    await rm(folder, { recursive: true });
  }
});
