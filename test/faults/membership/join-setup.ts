import { changeNode } from "@k8sd/k8sd/core/node/spec.ts";
import { type JoinInput, planJoin } from "@k8sd/k8sd/subsystems/membership/join/plan.ts";
import { expect } from "vitest";
import { aBootstrapInput } from "../../../packages/k8sd/test/support/bootstrap-input.ts";
import { k8s } from "../../expect-node.ts";
import type { Host } from "../../hosts/types.ts";

export type JoinRole = "control plane" | "worker";

/** Creates the input of a join plan. Control planes use etcd. */
function aJoinInput(role: JoinRole, kubernetes: boolean): JoinInput {
  const input = aBootstrapInput({ kubernetes });
  const via = { fingerprint: "", addresses: [], apiServers: [] };
  const initialCluster = { state: "existing", peers: {} } as const;
  const etcd = { engine: "etcd", endpoints: [], clientPort: 2379, peerPort: 2380, initialCluster } as const;
  const none = { engine: "external", endpoints: [], ca: false, clientCertificate: false } as const;
  const changes = role === "worker" ? ({ role: "worker", datastore: none } as const) : { datastore: etcd };
  return changeNode({ ...input, via, skewMs: 0 }, changes);
}

/** Returns the titles of a join's steps, and the index of the step that commits it. */
export function joinSteps(role: JoinRole, kubernetes: boolean): { titles: readonly string[]; commit: number } {
  const { steps, commit } = planJoin(aJoinInput(role, kubernetes), "generated");
  return { titles: steps.map(({ title }) => title), commit };
}

/** Finds a step by the beginning of its title. */
export function stepOf(role: JoinRole, kubernetes: boolean, beginning: string): number {
  const found = joinSteps(role, kubernetes).titles.findIndex((title) => title.startsWith(beginning));
  if (found < 0) throw new Error(`join has no step that begins with ${beginning}`);
  return found;
}

/** Checks that the token for this name is unused and not reserved. */
export async function isUnspent(host: Host, name: string): Promise<void> {
  const newestToken = async (): Promise<unknown> => {
    const { stdout } = await k8s(host, ["tokens", "--output-format", "json"]);
    const { tokens } = JSON.parse(stdout) as {
      tokens: { name: string; state: string; used: number; joining: number }[];
    };
    return tokens.findLast((token) => token.name === name);
  };
  await expect.poll(newestToken, { timeout: 20_000 }).toMatchObject({ state: "valid", used: 0, joining: 0 });
}
