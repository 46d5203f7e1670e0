import { hostPort } from "@k8sd/lib/address.ts";
import { errorText } from "@k8sd/lib/app-error.ts";
import { withDeadline } from "@k8sd/lib/wait.ts";
import type { NodeSpec } from "../../core/components/component.ts";
import { probe, reachedAt } from "../../core/components/probe.ts";
import { readArgs } from "../../core/host/services/read-args.ts";

const ports = { "kube-controller-manager": "10257", "kube-scheduler": "10259" } as const;
const answerMs = 2_000;

/**
 * Checks a component that has no lease. It asks the API server whether it may answer, so its refusal proves that both work.
 * @returns what is wrong
 */
export async function findApiFault(
  component: keyof typeof ports,
  { paths, loopback }: Pick<NodeSpec, "paths" | "loopback">,
  signal: AbortSignal,
): Promise<string | undefined> {
  const args = await readArgs(paths, component);
  const port = args.get("--secure-port") ?? ports[component];
  if (port === "0") return undefined;
  const url = `https://${hostPort(reachedAt(args.get("--bind-address") ?? "", loopback), port)}/configz`;
  const deadline = withDeadline(signal, answerMs);
  try {
    const { status } = await probe({ url, signal: deadline, tls: { ca: undefined } });
    return status < 500 ? undefined : "cannot use the Kubernetes API";
  } catch (error) {
    signal.throwIfAborted();
    return deadline.aborted ? "does not respond" : `does not respond (${errorText(error)})`;
  }
}
