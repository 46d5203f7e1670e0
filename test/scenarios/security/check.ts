import type { SecurityCheckResult, SecurityReport } from "@k8sd/api-types";
import { k8s, type NodeHost } from "../../expect-node.ts";

export const auditLog = "/var/snap/k8s/common/var/log/audit/audit.log";

/** Runs `k8s security check`. */
export async function securityCheck(host: NodeHost) {
  const { exitCode, stdout, stderr } = await k8s(host, ["security", "check", "--output-format", "json"]);
  if (stdout === "") throw new Error(stderr);
  const { checks, notes } = JSON.parse(stdout) as SecurityReport;
  const having = (status: SecurityCheckResult["status"]) => checks.filter((check) => check.status === status);
  const ids = (some: readonly SecurityCheckResult[]) => some.map(({ id }) => id);
  return {
    exitCode,
    notes,
    failed: ids(having("fail").filter(({ scored }) => scored)),
    warned: ids(having("fail").filter(({ scored }) => !scored)),
    explained: ids(having("explained")),
    skipped: ids(having("skipped")),
    fixes: having("fail").flatMap(({ id, fix }) => fix.map((command) => ({ id, command }))),
  };
}
