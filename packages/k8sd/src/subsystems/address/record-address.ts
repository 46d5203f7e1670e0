import { isDeepStrictEqual } from "node:util";
import { readClientTls } from "@k8sd/datastore/client/channel.ts";
import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import { hostPort } from "@k8sd/lib/address.ts";
import { AppError } from "@k8sd/lib/app-error.ts";
import { pkiFiles } from "../../core/components/certificates.ts";
import type { NodeSpec } from "../../core/components/component.ts";
import { findMember } from "../../core/datastore/etcd/member-facts.ts";
import type { EtcdMembers } from "../../core/datastore/etcd/member-types.ts";
import { createEtcdMembers } from "../../core/datastore/etcd/members.ts";
import { createLedger } from "../../core/ledger/ledger.ts";
import type { MemberRecord } from "../../core/ledger/records.ts";
import { etcdSpec, k8sdPortOf, ownPeerUrl } from "../../core/node/datastore-spec.ts";
import type { LocalNode } from "../../core/node/record.ts";

export interface TellDeps {
  /** Connects to this node's datastore. The caller closes the connection. */
  readonly connect: (spec: NodeSpec) => Promise<Datastore>;
  /** Addresses of other control planes whose etcd has the same data. */
  readonly peers: () => readonly string[];
}

const listMs = 6_000;
const moveMs = 15_000;

/** Records this control plane's addresses in the ledger and in etcd. Can be repeated. */
export async function tellCluster({ nodeId, spec }: LocalNode, deps: TellDeps, signal: AbortSignal) {
  await using datastore = await deps.connect(spec);
  const ledger = createLedger(datastore);
  const member = await ledger.member(nodeId, signal);
  const told = pick(spec);
  if (member?.state === "active" && !isDeepStrictEqual(pick(member), told)) await ledger.update(nodeId, told, signal);
  if (spec.datastore.engine !== "etcd") return;
  const { memberId } = await datastore.status({ signal });
  await using members = membersAt(spec, [spec.loopback, ...deps.peers()]);
  await setPeerUrl(members, { id: memberId }, ownPeerUrl(spec, etcdSpec(spec)), signal);
}

/**
 * Records the new peer URL before this node's etcd restarts, so that the other members find it. Returns false when they
 * have no quorum.
 */
export async function tellPeers(from: NodeSpec, to: NodeSpec, deps: TellDeps, signal: AbortSignal): Promise<boolean> {
  const peers = deps.peers();
  if (peers.length === 0) return false;
  await using members = membersAt(to, peers);
  const { members: all } = await members.list({ signal, settled: true, timeoutMs: listMs });
  const urls = [from, to].map((spec) => ownPeerUrl(spec, etcdSpec(spec)));
  const self = all.find(({ peerUrls }) => peerUrls.some((url) => urls.includes(url)));
  if (self === undefined) throw new AppError("not-found", "cannot find this node among etcd's members");
  await setPeerUrl(members, { id: self.id }, ownPeerUrl(to, etcdSpec(to)), signal);
  return true;
}

async function setPeerUrl(members: EtcdMembers, who: { id: bigint }, url: string, signal: AbortSignal): Promise<void> {
  const { members: all } = await members.list({ signal, settled: true, timeoutMs: listMs });
  const self = findMember(all, who);
  if (self === undefined) throw new AppError("not-found", "cannot find this node among etcd's members");
  if (isDeepStrictEqual(self.peerUrls, [url])) return;
  await members.setPeerUrls(self.id, [url], { signal, timeoutMs: moveMs });
}

function membersAt(spec: NodeSpec, addresses: readonly string[]): EtcdMembers {
  const { clientPort } = etcdSpec(spec);
  const { paths } = spec;
  return createEtcdMembers({
    endpoints: addresses.map((address) => `https://${hostPort(address, clientPort)}`),
    ...k8sdPortOf(spec),
    tls: readClientTls({
      ca: pkiFiles(paths).etcdCa.crt,
      cert: paths.datastoreClientCert,
      key: paths.datastoreClientKey,
    }),
  });
}

function pick({
  addresses,
  k8sdAddress,
  publicAddress,
}: Pick<MemberRecord, "addresses" | "k8sdAddress" | "publicAddress">) {
  return { addresses, k8sdAddress, publicAddress };
}
