import { normalizeAddress, splitHostPort } from "@k8sd/lib/address.ts";
import { AppError } from "@k8sd/lib/app-error.ts";
import { contains, isLoopback, parseCidrs, parseIp, validCidrs } from "@k8sd/lib/ip.ts";
import { apiAddressesOf, virtualIpOf } from "../../core/config/api-addresses.ts";
import { firstServiceAddress } from "../../core/config/pod-ranges.ts";
import type { ClusterConfig } from "../../core/config/types.ts";
import type { MemberRecord } from "../../core/ledger/records.ts";
import { type ContactOf, replaceRemedy } from "../../core/mesh/contact.ts";
import { respondsAtAddress } from "../../core/peers/responds-at-address.ts";
import { apiServiceNames } from "../../core/pki/certificate-table.ts";

type Named = Pick<MemberRecord, "id" | "name" | "role" | "addresses" | "k8sdAddress" | "publicAddress">;
type Known = Named & Pick<MemberRecord, "state" | "publicKeyFingerprint">;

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
 * `refuseForeignNames` for a join or a change of address. Nodes swap addresses, and new machines get those of machines that are gone,
 * so a node may take over the addresses of a member that no longer responds there.
 */
export async function refuseForeignClaim(claim: NamesClaim, inUse: NamesInUse, signal: AbortSignal): Promise<void> {
  refuseTakenPublicAddress(claim, inUse.members);
  const { own, rivals } = compare(claim, inUse.members);
  const departed: string[] = [];
  for (const other of rivals) {
    if (isApiServerTo(claim, other)) continue;
    // No proof by itself, because masqueraded Pods on that member have the same source.
    const isFromThere = namesOf(other).includes(normalizeAddress(claim.source ?? ""));
    const replacesSilent = own === undefined && typeof (inUse.contact?.(other.id) ?? "unknown") !== "string";
    if ((isFromThere || replacesSilent) && !(await respondsAtAddress(other, signal))) departed.push(other.id);
  }
  refuseForeignNames(claim, { ...inUse, members: inUse.members.filter(({ id }) => !departed.includes(id)) });
}

/** A public address leads to one node. That of a worker is in no certificate, so it reserves nothing. */
export function refuseTakenPublicAddress({ id, name, publicAddress }: Named, members: readonly Known[]): void {
  const present = members.filter(({ state }) => state !== "removed");
  if (publicAddress === undefined || present.some((own) => own.id === id && own.publicAddress === publicAddress))
    return;
  const other = present.find((each) => each.id !== id && each.name !== name && namesOf(each).includes(publicAddress));
  if (other === undefined) return;
  throw new AppError(
    "conflict",
    `cannot use ${publicAddress} as the public address of ${name}: it belongs to ${other.name}`,
    {
      field: "public-address",
      remedy:
        "Use one that leads to this node alone. The name of a load balancer for the API servers belongs in api.address.",
    },
  );
}

const isApiServerTo = (claim: Named, other: Named): boolean =>
  claim.role === "worker" && other.role === "control-plane";

/** Finds the names that are new for the node, and the members whose names it must not get. */
function compare(claim: Named, members: readonly Known[]) {
  const own = members.find(({ id, state }) => id === claim.id && state === "active");
  const wanted = namesOf(claim);
  const had = own === undefined ? [] : namesOf(own);
  const added = wanted.filter((name) => !had.includes(name));
  const rivals = members
    // A second node with the name of a member is rejected elsewhere, with a better message.
    .filter(({ id, name, state }) => id !== claim.id && name !== claim.name && state !== "removed")
    .filter((other) => namesOf(other).some((name) => (isApiServerTo(claim, other) ? wanted : added).includes(name)));
  return { own, wanted, added, rivals };
}

/**
 * The check before every certificate for another node: at a join, a change of address, a renewal and a signing request. One CA signs
 * for kubelets and API servers, so a certificate with a foreign name or address would impersonate its owner.
 */
export function refuseForeignNames(claim: Named, inUse: NamesInUse): void {
  const { own, wanted, added, rivals } = compare(claim, inUse.members);
  const [other] = rivals;
  if (other !== undefined) {
    const contact = inUse.contact?.(other.id) ?? "unknown";
    throw new AppError("conflict", `cannot use the address of ${other.name}`, {
      field: "address",
      remedy:
        replaceRemedy(other.name, contact, "try again") ??
        `Choose another address for ${claim.name} with ${own === undefined ? "--address" : "'k8s set-address'"}.`,
    });
  }
  const virtualIp = virtualIpOf(inUse.config);
  if (virtualIp !== undefined && added.includes(virtualIp)) {
    throw new AppError("conflict", `cannot accept ${claim.name}: ${virtualIp} is the virtual IP of the API`, {
      field: "address",
      remedy: "Use another address for this node.",
    });
  }
  if (claim.role !== "worker") return;
  refuseServed(claim, { wanted, added }, inUse);
  refusePodAddresses(claim, added, inUse.config);
}

/** Only the cluster hands out such addresses, to workers behind NAT. */
function refusePodAddresses({ name }: Named, added: readonly string[], { network }: ClusterConfig): void {
  const ranges = network.enabled === false ? [] : validCidrs(network["pod-cidr"] ?? "");
  const taken = added.find((each) => {
    const ip = parseIp(each);
    return ip !== undefined && ranges.some((range) => contains(range, ip));
  });
  if (taken === undefined) return;
  throw new AppError("conflict", `cannot accept ${name}: ${taken} is in the range of the cluster's Pods`, {
    field: "address",
    remedy: "Use an address outside of pod-cidr for this node.",
  });
}

/** A worker keeps a name that an administrator gave the API servers later, for example for a load balancer on this worker. */
function refuseServed(
  { id, name }: Named,
  { wanted, added }: { readonly wanted: readonly string[]; readonly added: readonly string[] },
  { config, members, served = [] }: NamesInUse,
): void {
  const services = config.network["service-cidr"];
  const always = [
    ...apiServiceNames(config.kubelet["cluster-domain"] ?? ""),
    ...(services === undefined ? [] : parseCidrs(services)).map(({ text }) => firstServiceAddress(text)),
  ].map(normalizeAddress);
  const further = [...served, ...apiAddressesOf(config), ...(config.apiserver["extra-sans"] ?? [])].map(
    normalizeAddress,
  );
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
function namesOf({ name, role, addresses, k8sdAddress, publicAddress }: Named): readonly string[] {
  const further = [splitHostPort(k8sdAddress)?.host, role === "worker" ? undefined : publicAddress];
  const all = [name, ...addresses, ...further.filter((each) => each !== undefined)].map(normalizeAddress);
  return [...new Set(all)].filter((each) => each === "localhost" || !isLoopback(each));
}
