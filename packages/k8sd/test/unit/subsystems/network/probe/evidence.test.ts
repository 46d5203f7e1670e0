import { expect, test } from "vitest";
import type { Host } from "../../../../../src/core/host/host.ts";
import { missingRulesNotice } from "../../../../../src/subsystems/network/probe/evidence.ts";
import { paths } from "../../../core/components/support.ts";

const service = { address: "10.152.183.1", isService: true } as const;
const written = "[0:0] -A KUBE-SERVICES -d 10.152.183.1/32 -p tcp -m tcp --dport 443 -j KUBE-SVC-1\n";
const rest = "[0:0] -A KUBE-SVC-1 ! -s 10.1.0.0/16 -d 10.152.183.1/32 -j KUBE-MARK-MASQ\n";

function reasonFor(silent: readonly { address: string; isService?: true }[], saved: string, ruleset = "") {
  const run: Host["run"] = async () => ({ exitCode: 0, stdout: ruleset, stderr: "" });
  const host = { run, paths: { ...paths, root: "/nowhere" } };
  return missingRulesNotice(silent, { 4: saved, 6: "" }, host, AbortSignal.timeout(5_000)).then(
    (found) => found?.reason,
  );
}

test("a silent Service is kube-proxy's fault only when its rule is missing", async () => {
  expect(await reasonFor([service], rest)).toBe("NoServiceRules");
  expect(await reasonFor([service], `${written}${rest}`)).toBeUndefined();
  expect(await reasonFor([service], "", "table ip kube-proxy {\n10.152.183.1 . tcp . 443\n}")).toBeUndefined();
  expect(await reasonFor([{ address: "10.0.0.53" }], "")).toBeUndefined();
});
