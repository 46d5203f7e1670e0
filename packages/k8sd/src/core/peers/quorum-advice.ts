import type { NodeSpec } from "../components/component.ts";
import type { ContactOf } from "../mesh/contact.ts";
import type { KnownMember } from "./roster.ts";

export interface QuorumAdviceDeps {
  readonly members: () => readonly Pick<KnownMember, "id" | "name" | "role" | "state">[];
  readonly contact: ContactOf;
}

/** What to do while etcd has no quorum. A recovery only helps when control planes are lost, and not against a closed port. */
export function quorumAdvice(
  self: Pick<NodeSpec, "name" | "datastore">,
  { members, contact }: QuorumAdviceDeps,
): string {
  const others = members().filter(
    ({ name, role, state }) => role === "control-plane" && state === "active" && name !== self.name,
  );
  const silent = others.filter(({ id }) => contact(id) !== "answers");
  if (silent.length > 0 || others.length === 0) {
    const moved = "For each one with a new address, run 'k8s set-address --peer NAME=ADDRESS'";
    const start = silent.length === 0 ? "" : `Start ${silent.map(({ name }) => name).join(", ")}. ${moved}. `;
    return `${start}If too many control planes are lost for good, run 'k8s recover' on a remaining one`;
  }
  const { datastore } = self;
  const ports = datastore.engine === "etcd" ? `${datastore.clientPort} and ${datastore.peerPort}` : "of etcd";
  return `All control planes answer, so check that the TCP ports ${ports} are open between them, and read the log of etcd`;
}
