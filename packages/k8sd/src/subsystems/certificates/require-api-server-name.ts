import { readTextIfThere } from "@k8sd/lib/read-file.ts";
import { writeFileAtomic } from "@k8sd/lib/write-file.ts";
import { withServerName } from "../../core/kube/kubeconfig.ts";
import { apiServerOf } from "../../core/node/pki.ts";
import type { LocalNode } from "../../core/node/record.ts";
import { unlessInvalid } from "../../core/pki/unless-invalid.ts";

/** Adds the API server's name to the kubeconfigs of a worker that an earlier release has set up. */
export async function requireApiServerName({ spec }: Pick<LocalNode, "spec">): Promise<void> {
  const { serverName } = apiServerOf(spec);
  if (serverName === undefined) return;
  for (const path of [spec.paths.kubeconfig.kubelet, spec.paths.kubeconfig.proxy]) {
    const text = await readTextIfThere(path);
    const content = text && unlessInvalid(() => withServerName(text, serverName));
    if (content && content !== text) await writeFileAtomic({ path, content, mode: 0o600 });
  }
}
