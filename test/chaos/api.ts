import { mkdtempDisposable, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Cluster } from "./cluster.ts";

/** Calls the Kubernetes API of a control plane from outside the nodes. Rejects unless it responds with a success. */
export type Api = (node: string, method: string, path: string, body?: object) => Promise<string>;

const callSeconds = 10;
const credentials = {
  "--cacert": "certificate-authority-data",
  "--cert": "client-certificate-data",
  "--key": "client-key-data",
};

/** Uses the credentials of `k8s config`. */
export async function connectApi({ hosts, network, addresses }: Cluster, stack: AsyncDisposableStack): Promise<Api> {
  const { path: directory } = stack.use(await mkdtempDisposable(join(tmpdir(), "k8sd-canary-")));
  const kubeconfig = (await hosts[0]?.run("k8s", "config"))?.stdout ?? "";
  const flags = ["--silent", "--show-error", "--fail-with-body", "--max-time", String(callSeconds)];
  for (const [flag, key] of Object.entries(credentials)) {
    const data = new RegExp(`${key}: (\\S+)`).exec(kubeconfig)?.[1] ?? "";
    await writeFile(join(directory, key), Buffer.from(data, "base64"), { mode: 0o600 });
    flags.push(flag, join(directory, key));
  }
  return async (node, method, path, body) => {
    const data = body === undefined ? [] : ["--json", JSON.stringify(body)];
    const url = `https://${addresses.get(node)}:6443${path}`;
    return (await network.run("curl", ...flags, "--request", method, ...data, url)).stdout;
  };
}
