import { isPort } from "@k8sd/lib/address.ts";
import { annotation } from "./annotations.ts";
import { type Problem, problem } from "./problems.ts";
import type { ClusterConfig } from "./types.ts";

type Annotated = Pick<ClusterConfig, "annotations">;

/** Of Linux and other Pod networks. */
const defaultPort = 8472;

/** UDP port of the tunnels between nodes in different networks. */
export function tunnelPort(config: Annotated | undefined): number {
  const port = Number(config?.annotations?.[annotation.tunnelPort] ?? defaultPort);
  return isPort(port) ? port : defaultPort;
}

export function tunnelPortProblems({ annotations }: Annotated): readonly Problem[] {
  const text = annotations?.[annotation.tunnelPort];
  if (text === undefined || (/^\d+$/.test(text) && isPort(Number(text)))) return [];
  const message = `invalid annotation ${annotation.tunnelPort}: ${JSON.stringify(text)} is not a port`;
  return [problem("annotations", message, "Use a number from 1 to 65535.", annotation.tunnelPort)];
}
