import { join } from "node:path";
import type { TextFileSpec } from "@k8sd/lib/write-file.ts";
import { stringify } from "yaml";
import type { DirectorySpec, NodeSpec } from "./component.ts";

const writes = ["create", "update", "patch", "delete", "deletecollection"];
const components = { userGroups: ["system:nodes", "system:serviceaccounts:kube-system"] };
const controlPlane = { users: ["system:apiserver", "system:kube-controller-manager", "system:kube-scheduler"] };
const credentials = [{ group: "", resources: ["secrets", "serviceaccounts/token"] }];

/**
 * Records who changed something, read a Secret or entered a Pod, and never the content. The first matching rule counts. The rules
 * with `None` cover what an idle cluster does all day.
 */
export const auditPolicy = {
  apiVersion: "audit.k8s.io/v1",
  kind: "Policy",
  omitStages: ["RequestReceived"],
  rules: [
    {
      level: "None",
      resources: [
        { group: "", resources: ["events", "nodes/status", "pods/status"] },
        { group: "events.k8s.io" },
        { group: "coordination.k8s.io" },
        { group: "authentication.k8s.io" },
        { group: "authorization.k8s.io" },
      ],
    },
    { level: "None", ...controlPlane },
    { level: "None", ...components, verbs: ["get", "list", "watch"], resources: credentials },
    { level: "None", userGroups: ["system:nodes"], resources: credentials },
    {
      level: "Metadata",
      resources: [
        ...credentials,
        { group: "", resources: ["pods/exec", "pods/attach", "pods/portforward", "pods/proxy"] },
        { group: "", resources: ["nodes/proxy", "services/proxy"] },
      ],
    },
    { level: "Metadata", verbs: writes },
  ],
};

interface AuditLog {
  readonly args: Readonly<Record<string, string>>;
  readonly files: readonly TextFileSpec[];
  readonly directories: readonly DirectorySpec[];
}

/** What kube-apiserver needs for its audit log. */
export function auditLog({ paths, security, extraArgs }: NodeSpec): AuditLog {
  const isCis = security.profile === "cis";
  if (!security["audit-log"] && !isCis) return { args: {}, files: [], directories: [] };
  const files = [{ path: paths.auditPolicy, content: stringify(auditPolicy), mode: 0o600 }];
  const policy = { "--audit-policy-file": paths.auditPolicy };
  // Our limits would delete old files of the user's own log.
  const theirs = extraArgs["kube-apiserver"] ?? {};
  if ("--audit-log-path" in theirs || theirs["--audit-webhook-config-file"]) {
    return { args: policy, files, directories: [] };
  }
  const args = {
    ...policy,
    "--audit-log-maxage": "30",
    "--audit-log-maxbackup": "10",
    "--audit-log-maxsize": isCis ? "100" : "10",
    "--audit-log-path": join(paths.auditLogs, "audit.log"),
  };
  return { args, files, directories: [{ path: paths.auditLogs, mode: 0o700, own: true }] };
}
