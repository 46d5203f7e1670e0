import type { CheckPortsResponse, NeededPort } from "@k8sd/api-types";
import { isBehindNat, relaysOf } from "../../core/ledger/behind-nat.ts";
import type { ContactOf } from "../../core/mesh/contact.ts";
import type { Notices } from "../../core/node/notices.ts";
import type { Self } from "../../core/node/record.ts";
import type { Controller } from "../../core/operations/controller.ts";
import { findClosedPorts, listHosts, neededPorts, programs } from "../../core/peers/needed-ports.ts";
import type { KnownMember } from "../../core/peers/roster.ts";

export interface PortWatchDeps {
  readonly members: () => readonly KnownMember[];
  readonly contact: ContactOf;
  /** Asks a control plane which ports of this node are closed for it. */
  readonly ask: (member: KnownMember, signal: AbortSignal) => Promise<Pick<CheckPortsResponse, "from" | "closed">>;
  readonly notices: Pick<Notices, "set">;
}

interface Closed extends NeededPort {
  /** Name of the node that needs the port. */
  readonly by: string;
}

/** A port is reported after two checks: within a minute, in a large cluster later. */
const periodMs = 15_000;
const periodPerMemberMs = 100;
const condition = "PortsOpen";

/** Reports the ports that a firewall closes between this node and the others, as long as both are alive. */
export function watchPorts(read: () => Self, deps: PortWatchDeps): Controller {
  let before: ReadonlySet<string> = new Set();

  async function closedForThisNode(
    { node }: Self,
    alive: readonly KnownMember[],
    signal: AbortSignal,
  ): Promise<readonly Closed[]> {
    const { role, name } = node.spec;
    const needed = alive.flatMap((member) =>
      // Workers do not use each other's ports.
      role === "worker" && member.role === "worker" ? [] : neededPorts(role, member, node),
    );
    return (await findClosedPorts(needed, signal)).map((port) => ({ ...port, by: name }));
  }

  async function closedForOthers(
    { node }: Self,
    alive: readonly KnownMember[],
    signal: AbortSignal,
  ): Promise<readonly Closed[]> {
    const others = alive.filter(({ role }) => role === "control-plane");
    // One is enough for a worker, and workers are many.
    const asked = node.spec.role === "worker" ? others.slice(0, 1) : others;
    const answers = await Promise.allSettled(asked.map((member) => deps.ask(member, signal)));
    return answers.flatMap((answer) =>
      answer.status === "rejected" ? [] : answer.value.closed.map((port) => ({ ...port, by: answer.value.from })),
    );
  }

  return {
    name: "watch-ports",
    reconcile: async (signal) => {
      const self = read();
      const members = deps.members();
      // The network's conditions cover what goes through WireGuard.
      const direct = self.node.spec.behindNat ? relaysOf(members) : members.filter((each) => !isBehindNat(each));
      const alive = direct.filter(({ id }) => id !== self.id && deps.contact(id) === "answers");
      const found = await Promise.all([closedForThisNode(self, alive, signal), closedForOthers(self, alive, signal)]);
      signal.throwIfAborted();
      const closed = found.flat();
      const lasting = closed.filter((port) => before.has(keyOf(port)));
      before = new Set(closed.map(keyOf));
      const message = lasting.map(describe).join(" ");
      deps.notices.set(condition, message === "" ? undefined : { reason: "Closed", message, harmless: true });
      return Math.max(periodMs, members.length * periodPerMemberMs);
    },
  };
}

function keyOf({ node, port, by }: Closed): string {
  return `${node} ${port} ${by}`;
}

function describe(closed: Closed): string {
  const { node, port, program, by } = closed;
  const effect = effects[program] ?? "";
  return `A firewall closes port ${port} (${program}) of ${node} for ${by}${effect}. Open TCP port ${port} on ${node} (${listHosts(closed)}).`;
}

const effects: Readonly<Record<string, string>> = {
  [programs.mesh]: ": the nodes may take each other for dead",
  [programs.apiServer]: ": Pods there may not reach the Kubernetes API",
  [programs.kubelet]: ": 'kubectl logs' and 'kubectl exec' hang for its Pods",
  [programs.etcd]: ": etcd cannot replicate its data there",
};
