import { expect, test } from "vitest";
import { applyPodFirewall } from "../../../../../src/subsystems/network/firewall/apply-pod-firewall.ts";
import { aNode, paths } from "../../../core/components/support.ts";

/** A firewall whose tables have these chains, with these rules. */
function firewall(rules: Readonly<Record<string, string>>) {
  const changes: string[] = [];
  const answer = (argv: readonly string[], input: string | undefined): string => {
    if (argv.includes("--version")) return "iptables v1.8.9 (nf_tables)";
    const table = argv[argv.indexOf("--table") + 1];
    if (argv.at(-1) === "--list-rules") {
      const all = Object.entries(rules).filter(([chain]) => chain.startsWith(`${table} `));
      return all.map(([, text]) => text).join("\n");
    }
    if (argv.includes("--list-rules")) return rules[`${table} ${argv.at(-1)}`] ?? "";
    changes.push(input ?? argv.slice(3).join(" "));
    return "";
  };
  const controller = applyPodFirewall(() => aNode(), {
    paths: { ...paths, root: "/nowhere", cniState: "/nowhere" },
    run: async (argv, { input }) => ({ exitCode: 0, stdout: answer(argv, input), stderr: "" }),
  });
  return { changes, run: () => controller.reconcile(AbortSignal.timeout(5_000)) };
}

const complete = {
  "nat POSTROUTING": "-A POSTROUTING -j K8SD-MASQUERADE",
  "nat K8SD-MASQUERADE": "-A K8SD-MASQUERADE -s 10.1.0.0/24 ! -d 10.1.0.0/16 -j MASQUERADE",
  "nat PREROUTING": "-A PREROUTING -j KUBE-SERVICES\n-A PREROUTING -j CNI-HOSTPORT-DNAT",
  "filter FORWARD": "-A FORWARD -j KUBE-FORWARD\n-A FORWARD -j K8SD-FORWARD",
  "filter K8SD-FORWARD": "-A K8SD-FORWARD -s 10.1.0.0/16 -j ACCEPT\n-A K8SD-FORWARD -d 10.1.0.0/16 -j ACCEPT",
  "filter INPUT": "-A INPUT -j K8SD-INPUT",
  "filter K8SD-INPUT": `-A K8SD-INPUT -s 10.1.0.0/24 -i cni0 -m conntrack --ctstate RELATED,ESTABLISHED,DNAT -j ACCEPT
-A K8SD-INPUT -s 10.1.0.0/24 -i cni0 -p tcp -m multiport --dports 6400,6443,10248,10250 -j ACCEPT`,
  "filter OUTPUT": "-A OUTPUT -j K8SD-OUTPUT",
  "filter K8SD-OUTPUT": "-A K8SD-OUTPUT -d 10.1.0.0/16 -j ACCEPT",
  "mangle KUBE-PROXY-CANARY": "-N KUBE-PROXY-CANARY",
};

test("a complete firewall stays as it is", async () => {
  const { changes, run } = firewall(complete);
  await run();
  expect(changes).toEqual([]);
});

test("missing rules are added to their own chain alone", async () => {
  const { changes, run } = firewall({ ...complete, "filter OUTPUT": "-P OUTPUT ACCEPT" });
  await run();
  expect(changes).toEqual([
    `*filter
:K8SD-OUTPUT - [0:0]
-A K8SD-OUTPUT -d 10.1.0.0/16 -j ACCEPT
-I OUTPUT 1 -j K8SD-OUTPUT
COMMIT
`,
  ]);
});

test("kube-proxy is told when its rules are gone and it has not noticed", async () => {
  const flushed = { ...complete, "nat PREROUTING": "-P PREROUTING ACCEPT" };
  const { changes, run } = firewall(flushed);
  await run();
  const removal = (table: string): string => `--table ${table} --delete-chain KUBE-PROXY-CANARY`;
  expect(changes).toEqual(["mangle", "nat", "filter"].map(removal));
  const unnoticed = firewall({ ...flushed, "mangle KUBE-PROXY-CANARY": "" });
  await unnoticed.run();
  expect(unnoticed.changes).toEqual([]);
});
