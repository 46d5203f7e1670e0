import { normalizeAddress, splitHostPort } from "@k8sd/lib/address.ts";
import { AppError } from "@k8sd/lib/app-error.ts";
import { isLoopback, parseCidrs } from "@k8sd/lib/ip.ts";
import { firstServiceAddress } from "../../core/config/pod-ranges.ts";
import type { ClusterConfig } from "../../core/config/types.ts";
import type { MemberRecord } from "../../core/ledger/records.ts";
import { type ContactOf, replaceRemedy } from "../../core/mesh/contact.ts";
import { apiServiceNames } from "../../core/pki/certificate-table.ts";

type Named = Pick<MemberRecord, "id" | "name" | "role" | "addresses" | "k8sdAddress">;
type Known = Named & Pick<MemberRecord, "state">;

/** The name and addresses for which a node wants certificates. */
export interface NamesClaim extends Named {
  /** The address that its request came from. */
  readonly source?: string;
}

export interface NamesInUse {
  readonly config: ClusterConfig;
  readonly members: readonly Known[];
  /** The names in the API servers' certificates (`readServedNames`). Not needed for names that the node has already. */
  readonly served?: readonly string[];
  readonly contact?: ContactOf;
}

/**
 * The check before every certificate for another node: at a join, a change of address, a renewal and a signing request. One CA signs
 * for kubelets and API servers, so a certificate with a foreign name or address would impersonate its owner.
 */
export function refuseForeignNames(claim: NamesClaim, inUse: NamesInUse): void {
  const own = inUse.members.find(({ id, state }) => id === claim.id && state === "active");
  const wanted = namesOf(claim);
  const had = own === undefined ? [] : namesOf(own);
  const added = wanted.filter((name) => !had.includes(name));
  // A second node with the name of a member is rejected elsewhere, with a better message.
  const others = inUse.members.filter(
    ({ id, name, state }) => id !== claim.id && name !== claim.name && state !== "removed",
  );
  for (const other of others) {
    const contact = inUse.contact?.(other.id) ?? "unknown";
    const theirs = namesOf(other);
    const isApiServer = claim.role === "worker" && other.role === "control-plane";
    // Nodes swap addresses, which the source of the request shows, and new machines get those of machines that are gone.
    const isSuccessor =
      theirs.includes(normalizeAddress(claim.source ?? "")) || (own === undefined && typeof contact !== "string");
    if (!(isApiServer ? wanted : isSuccessor ? [] : added).some((name) => theirs.includes(name))) continue;
    throw new AppError("conflict", `cannot use the address of ${other.name}`, {
      field: "address",
      remedy:
        replaceRemedy(other.name, contact, "try again") ??
        `Choose another address for ${claim.name} with ${own === undefined ? "--address" : "'k8s set-address'"}.`,
    });
  }
  if (claim.role === "worker") refuseServed(claim, { wanted, added }, inUse);
}

/** A worker keeps a name that an administrator gave the API servers later, for example for a load balancer on this worker. */
function refuseServed(
  { id, name }: NamesClaim,
  { wanted, added }: { readonly wanted: readonly string[]; readonly added: readonly string[] },
  { config, members, served = [] }: NamesInUse,
): void {
  const services = config.network["service-cidr"];
  const always = [
    ...apiServiceNames(config.kubelet["cluster-domain"] ?? ""),
    ...(services === undefined ? [] : parseCidrs(services)).map(({ text }) => firstServiceAddress(text)),
  ].map(normalizeAddress);
  const further = [...served, ...(config.apiserver["extra-sans"] ?? [])].map(normalizeAddress);
  const isOthers = members.some((other) => other.id !== id && other.name === name && other.state !== "removed");
  const taken = wanted.filter(
    (each) =>
      (always.includes(each) || (added.includes(each) && further.includes(each))) && !(isOthers && each === name),
  );
  if (taken.length === 0) return;
  throw new AppError("conflict", `cannot accept ${name}: the API server uses ${taken.join(", ")}`, {
    field: taken.includes(name) ? "name" : "address",
    remedy: "Use another name or address for this node, with --name and --address.",
  });
}

/** In canonical form. A name can be an address too. Loopback addresses are in no worker's certificate. */
function namesOf({ name, addresses, k8sdAddress }: Named): readonly string[] {
  const listener = splitHostPort(k8sdAddress)?.host;
  const all = [name, ...addresses, ...(listener === undefined ? [] : [listener])].map(normalizeAddress);
  return [...new Set(all)].filter((each) => each === "localhost" || !isLoopback(each));
}
