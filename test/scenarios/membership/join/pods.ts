import { expect } from "vitest";
import { webImage } from "../../../../packaging/upstream/images/names.ts";
import { kubectl } from "../../../expect-node.ts";
import type { Host } from "../../../hosts/types.ts";

const page = "/cgi-bin/hostname";

/** Starts a Pod on a node without the scheduler, and waits until it is ready. */
export async function startPod(via: Host, name: string, node: string, ...command: string[]): Promise<void> {
  const overrides = JSON.stringify({ spec: { nodeName: node, terminationGracePeriodSeconds: 1 } });
  const image = [`--image=${webImage}`, "--image-pull-policy=IfNotPresent", `--overrides=${overrides}`];
  // Kubernetes creates it after the first start of a cluster, and every Pod needs it.
  await kubectl(via, "wait", "serviceaccount/default", "--for=create", "--timeout=110s");
  await kubectl(via, "run", name, ...image, ...(command.length === 0 ? [] : ["--command", "--", ...command]));
  await kubectl(via, "wait", `pod/${name}`, "--for=condition=Ready", "--timeout=180s");
}

export function fieldOf(via: Host, kind: string, name: string, path: string): Promise<string> {
  return kubectl(via, "get", kind, name, "-o", `jsonpath={${path}}`);
}

/** Checks that a Pod reaches a web server at an address. The server returns the name of its Pod. */
export async function fetches(via: Host, from: string, address: string, says: string): Promise<void> {
  // wget does not work in the image's busybox.
  const request = `printf 'GET ${page} HTTP/1.0\\r\\n\\r\\n' | nc -w 5 ${address} 80`;
  const fetched = () => kubectl(via, "exec", from, "--", "sh", "-c", request).catch((error: unknown) => String(error));
  await expect
    .poll(fetched, { timeout: 90_000, message: `${from} → ${address}` })
    .toMatch(new RegExp(`200 OK.*${says}`, "s"));
}
