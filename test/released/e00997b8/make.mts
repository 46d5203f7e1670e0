/** Creates the disks in this folder by running the released commit. README.md has the command. */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type Host, load } from "../make/checkout.mts";
import { bootstrapping, etcd, ingress, kubernetes, loopback, makeClusters, postgres } from "../make/clusters.mts";
import { k8s } from "../make/content.mts";

const { makeImage } = await load<{ makeImage(options: object): { readonly archive: Buffer } }>(
  "test/kubernetes/images/oci.ts",
);

/** Enables features, and imports an image of one small file on all nodes. */
async function fill(host: Host): Promise<void> {
  await k8s(host, ["enable", "dns", "local-storage"]);
  const files = [{ kind: "file", path: "kept", mode: 0o644, content: Buffer.from("yes\n") }];
  const { archive } = makeImage({ name: "localhost/released/kept:1", architecture: "amd64", files, entrypoint: [] });
  await writeFile(join(host.root, "root/kept.tar"), archive);
  await k8s(host, ["images", "import", "/root/kept.tar"]);
  const deployments = ["deployment", "--all", "--all-namespaces"];
  await k8s(host, ["kubectl", "wait", ...deployments, "--for=condition=Available", "--timeout=240s"]);
}

const additions = {
  images: ["coredns", "metrics-server", "local-path-provisioner", "busybox"],
  questions: ["images"],
  fill,
};
await makeClusters({ kubernetes: () => kubernetes(additions), ingress, loopback, etcd, postgres, bootstrapping }, [
  "known",
]);
