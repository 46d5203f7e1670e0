import { parseArgs } from "node:util";
import { errorReport } from "@k8sd/lib/app-error.ts";
import { inspectMachine } from "../../../core/components/inspect-machine.ts";
import { createHost } from "../../../core/host/create-host.ts";
import { chooseFirewall } from "../../../core/host/firewall-backend.ts";
import type { Host } from "../../../core/host/host.ts";
import { readMachineNetwork } from "../../../core/host/machine-network.ts";
import { snapDirectories } from "../../../core/host/paths.ts";
import { serviceStages } from "../../../core/node/record.ts";
import { readMade } from "../../cleanup/files-of-node.ts";
import { routeProtocol } from "../../network/routing/route-protocol.ts";
import { checkHost } from "./check-host.ts";
import { prepareBootstrap } from "./prepare.ts";

/**
 * Runs `k8s install --check`, which works without a daemon.
 * @returns the exit code
 */
export async function runCheck(argv: readonly string[], env: NodeJS.ProcessEnv): Promise<number> {
  try {
    const { values } = parseArgs({ args: [...argv], options: { "timeout-ms": { type: "string", default: "60000" } } });
    await using host = createHost({ root: "/", ...snapDirectories(env), serviceManager: "systemd" });
    const { ok, text } = await checkMachine(host, AbortSignal.timeout(Number(values["timeout-ms"])));
    (ok ? process.stdout : process.stderr).write(text);
    return ok ? 0 : 1;
  } catch (error) {
    process.stderr.write(`${errorReport(error)}\n`);
    return 1;
  }
}

/** Looks whether a bootstrap with default settings would succeed on this machine. */
export async function checkMachine(
  host: Host,
  signal: AbortSignal,
): Promise<{ readonly ok: boolean; readonly text: string }> {
  if ((await readMade(host.paths)) !== undefined) return { ok: true, text: "This machine is a node already.\n" };
  const { input, secret, notes } = prepareBootstrap(
    { name: host.hostname.toLowerCase(), address: "", config: { "cluster-config": { network: { enabled: true } } } },
    {
      host,
      network: await readMachineNetwork(host, routeProtocol, signal),
      firewall: await chooseFirewall({ host, kubernetes: true }, signal),
      machine: await inspectMachine(),
      kubernetes: true,
      nodeId: "",
      now: Date.now(),
    },
  );
  const services = serviceStages(input).flat();
  const { conflicts, notes: limits } = await checkHost({ input, services, secret }, host, signal);
  const problems = conflicts.map(({ message, remedy }) => `- ${message}. ${remedy}\n`);
  if (problems.length > 0) return { ok: false, text: `This machine cannot be a node yet:\n${problems.join("")}` };
  const remarks = [...notes, ...limits].map((note) => `- ${note}\n`);
  return {
    ok: true,
    text: `This machine can be a node, with the address ${input.spec.k8sdAddress}.\n${remarks.join("")}`,
  };
}
