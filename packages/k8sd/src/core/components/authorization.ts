import type { TextFileSpec } from "@k8sd/lib/write-file.ts";
import { stringify } from "yaml";
import { nodeUid, nodeUidPrefix } from "../pki/node-identity.ts";
import type { NodeSpec } from "./component.ts";

/** Keeps each CEL expression below kube-apiserver's limit of 100,000 characters. */
const maxUidsPerExpression = 1_000;

/**
 * kube-apiserver's authorization configuration. Its first authorizer denies everything to certificates of nodes that
 * are not members: kube-apiserver recognises them by their UID and asks only k8sd about them; no answer means no.
 * kube-apiserver reloads the file when it changes.
 * @param members IDs of the nodes in the cluster
 */
export function authorizationConfig(node: NodeSpec, members: readonly string[]): TextFileSpec {
  const { authorizationConfig: path, authorizationWebhook } = node.paths;
  const content = stringify({
    apiVersion: "apiserver.config.k8s.io/v1",
    kind: "AuthorizationConfiguration",
    authorizers: [
      {
        type: "Webhook",
        name: "k8sd-members",
        webhook: {
          connectionInfo: { type: "KubeConfigFile", kubeConfigFile: authorizationWebhook },
          failurePolicy: "Deny",
          timeout: "3s",
          subjectAccessReviewVersion: "v1",
          matchConditionSubjectAccessReviewVersion: "v1",
          matchConditions: [`request.uid.startsWith('${nodeUidPrefix}')`, ...noneOf(members)].map((expression) => ({
            expression,
          })),
        },
      },
      ...node.authorizationMode.split(",").map((type) => ({ type, name: type.toLowerCase() })),
    ],
  });
  return { path, content, mode: 0o600 };
}

/** Conditions that hold when the UID belongs to none of the members. All of them have to hold. */
function noneOf(members: readonly string[]): readonly string[] {
  const uids = members.map((id) => `'${nodeUid(id)}'`).sort();
  const parts = Array.from({ length: Math.ceil(uids.length / maxUidsPerExpression) }, (_, part) =>
    uids.slice(part * maxUidsPerExpression, (part + 1) * maxUidsPerExpression),
  );
  return parts.map((part) => `!(request.uid in [${part.join(", ")}])`);
}

/**
 * kube-apiserver takes either a configuration file or single arguments, so a user's own `--authorization-` arguments
 * replace ours.
 */
export function authorizationArguments(node: NodeSpec): Readonly<Record<string, string>> {
  const theirs = Object.entries(node.extraArgs["kube-apiserver"] ?? {}).filter(([name]) =>
    name.startsWith("--authorization-"),
  );
  if (theirs.length === 0) return { "--authorization-config": node.paths.authorizationConfig };
  const hasFile = theirs.some(([name, value]) => name === "--authorization-config" && value !== null);
  return hasFile ? {} : { "--authorization-mode": node.authorizationMode };
}
