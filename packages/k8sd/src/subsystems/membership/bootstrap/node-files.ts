import type { FileSpec } from "@k8sd/lib/write-file.ts";
import { authorizationConfig } from "../../../core/components/authorization.ts";
import type { ComponentSpec } from "../../../core/components/component.ts";
import { extraConfigFiles } from "../../../core/components/extra-files.ts";
import { apiserverProxyEndpoints } from "../../../core/components/k8s-apiserver-proxy.ts";
import type { LocalNode } from "../../../core/node/record.ts";

/** All files of the node's programs except certificates. */
export function nodeFiles(input: LocalNode, components: readonly ComponentSpec[]): readonly FileSpec[] {
  const { nodeId, spec, kubernetes, via } = input;
  return [
    ...components.flatMap((component) => component.render(spec).service.files),
    ...extraConfigFiles(spec),
    ...(spec.role === "worker"
      ? [
          { path: spec.paths.workerMark, content: "", mode: 0o600 },
          { path: apiserverProxyEndpoints(spec.paths), content: endpointsContent(via), mode: 0o600 },
        ]
      : []),
    // kube-apiserver asks k8sd about other nodes until k8sd updates this file.
    ...(kubernetes && spec.role === "control-plane" ? [authorizationConfig(spec, [nodeId])] : []),
  ];
}

/** Content of k8s-apiserver-proxy's endpoints file. */
function endpointsContent(via: LocalNode["via"]): string {
  return `${JSON.stringify({ endpoints: [...new Set(via?.apiServers)].sort(), fallbacks: via?.apiServerFallbacks })}\n`;
}
