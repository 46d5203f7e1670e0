import { webImage } from "../../../packaging/upstream/images/names.ts";
import { kubectl } from "../../expect-node.ts";
import type { Host } from "../../hosts/types.ts";

const socket = "/run/containerd/containerd.sock";
export const ctr = ["/snap/k8s/current/bin/ctr", "-a", socket, "-n", "k8s.io", "image"] as const;
export const imageOf = (tag: string): string => `registry.test/shop:${tag}`;

/** Writes an archive with an image that no node has. @returns its path on the host */
export async function archiveOf(host: Host, tag: string): Promise<string> {
  const path = `/root/shop-${tag}.tar`;
  await host.run(...ctr, "tag", webImage, imageOf(tag));
  await host.run(...ctr, "export", path, imageOf(tag));
  await host.run(...ctr, "rm", "--sync", imageOf(tag));
  return path;
}

/** Expects that a Pod starts on a node without pulling its image. */
export async function runs(via: Host, name: string, image: string, node: string): Promise<void> {
  const overrides = JSON.stringify({ spec: { nodeName: node, terminationGracePeriodSeconds: 1 } });
  await kubectl(via, "wait", "serviceaccount/default", "--for=create", "--timeout=110s");
  await kubectl(via, "run", name, `--image=${image}`, "--image-pull-policy=Never", `--overrides=${overrides}`);
  await kubectl(via, "wait", `pod/${name}`, "--for=condition=Ready", "--timeout=180s");
}
