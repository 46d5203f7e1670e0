import type { SecurityCheckResult, SecurityReport } from "@k8sd/api-types";
import type { Output } from "./output.ts";

const labels = ["PASS", "FAIL", "WARN", "EXPLAINED", "MANUAL", "SKIPPED"];
const indent = " ".repeat(19);

/** @param all also lists the checks that need no attention */
export function securityOutput(report: SecurityReport, all: boolean): Output {
  return { plain: () => plain(report, all), json: () => report, yaml: () => report };
}

function labelOf({ status, scored }: SecurityCheckResult): string {
  return status === "fail" && !scored ? "WARN" : status.toUpperCase();
}

function plain({ benchmark, node, checks, notes }: SecurityReport, all: boolean): string {
  const listed = checks.filter(({ status }) => all || (status !== "pass" && status !== "skipped"));
  const counts = labels.map((label) => `${checks.filter((check) => labelOf(check) === label).length} ${label}`);
  return [`${benchmark} on ${node}`, "", ...listed.flatMap(lines), "", counts.join(", "), ...notes].join("\n");
}

function lines(check: SecurityCheckResult): readonly string[] {
  return [
    `${labelOf(check).padEnd(11)}${check.id.padEnd(8)}${check.title}`,
    `${indent}${check.detail}`,
    ...check.fix.map((command) => `${indent}fix: ${command}`),
  ];
}
