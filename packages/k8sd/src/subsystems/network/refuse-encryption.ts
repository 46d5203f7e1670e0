import { AppError } from "@k8sd/lib/app-error.ts";
import { excerpt } from "@k8sd/lib/excerpt.ts";
import type { KubeClient } from "../../core/kube/kube-client.ts";
import { nodes } from "../../core/kube/resources.ts";
import { encryptionAnnotation, encryptionPossible } from "./routing/wireguard.ts";

/** Throws unless every node can encrypt packets, because the Pods of a node that cannot would be cut off. */
export async function refuseEncryption(kube: Pick<KubeClient, "list">, signal: AbortSignal): Promise<void> {
  const { items } = await kube.list(nodes, { signal });
  const reasons = items.flatMap(({ metadata }) => {
    const told = metadata?.annotations?.[encryptionAnnotation] ?? "it has not said yet whether it can";
    return told === encryptionPossible ? [] : [`${metadata?.name}: ${excerpt(told)}`];
  });
  if (reasons.length === 0) return;
  throw new AppError("invalid", `cannot encrypt packets on all nodes: ${reasons.join("; ")}`, {
    field: "network.encryption",
    remedy: "Install what is missing there, and try again after half a minute.",
  });
}
