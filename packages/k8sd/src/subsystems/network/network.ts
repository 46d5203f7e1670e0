import { release } from "node:os";
import type { NodeSpec } from "../../core/components/component.ts";
import { isEncrypted } from "../../core/config/encryption.ts";
import { routingMode } from "../../core/config/routing.ts";
import { tunnelPort } from "../../core/config/tunnel-port.ts";
import type { Core } from "../../core/core.ts";
import { searchPath } from "../../core/host/search-path.ts";
import { isBehindNat } from "../../core/ledger/behind-nat.ts";
import type { LocalNode } from "../../core/node/record.ts";
import type { Controller } from "../../core/operations/controller.ts";
import { createTrigger, wokenBy } from "../../core/operations/triggers.ts";
import type { Member, Subsystem } from "../../core/subsystem.ts";
import type { NetworkApi } from "./api.ts";
import { configureNetworkManager } from "./cni/configure-network-manager.ts";
import { applyPodFirewall } from "./firewall/apply-pod-firewall.ts";
import { applyPodTable } from "./firewall/apply-pod-table.ts";
import { configureFirewalld } from "./firewall/configure-firewalld.ts";
import { preventSpoofing } from "./firewall/prevent-spoofing.ts";
import { restoreServiceRules } from "./firewall/restore-service-rules.ts";
import { followNameServers } from "./follow-name-servers.ts";
import { natLayout } from "./nat/nat-layout.ts";
import { createNatLink } from "./nat/nat-link.ts";
import { relayWorkers } from "./nat/relay-workers.ts";
import { relayedChoice } from "./nat/relayed-choice.ts";
import { routeToNodes } from "./nat/route-to-nodes.ts";
import { watchRelays } from "./nat/watch-relays.ts";
import { enforcePolicies } from "./policies/enforce-policies.ts";
import { checkPodNetwork } from "./probe/check-pod-network.ts";
import { createOtherPodProbes } from "./probe/other-nodes.ts";
import { createResidentAsker } from "./probe/resident-asker.ts";
import { createWaysReview } from "./probe/review-ways.ts";
import { enableForwarding } from "./routing/enable-forwarding.ts";
import { filterTunnels } from "./routing/filter-tunnels.ts";
import { followTunnelVotes } from "./routing/follow-tunnel-votes.ts";
import { hasBrokenOffloads } from "./routing/offloads.ts";
import { createPodEncryption, type PodEncryption } from "./routing/pod-encryption.ts";
import { publishTunnelVotes } from "./routing/publish-tunnel-votes.ts";
import { readKernelRoutes, routePods, wantedRoutes } from "./routing/route-pods.ts";
import { routeServices } from "./routing/route-services.ts";
import { createTunnelChoice } from "./routing/tunnel-choice.ts";
import { encryptionPossible, findWireguardObstacle } from "./routing/wireguard.ts";

/** How long a successful trial of WireGuard counts. */
const encryptionTrialMs = 300_000;

/** The Pod network: forwarding, routes, firewall, policies, and the probe that checks them. */
export function createNetwork(core: Core): Subsystem & { readonly api: NetworkApi } {
  const { host, notices, members, log, now } = core;
  const spec = (): NodeSpec => core.self().spec;
  const nameServers = followNameServers(core);
  let probeAddresses: readonly string[] = [];
  let canEncryptUntil = Number.NEGATIVE_INFINITY;

  async function encryptionSupport(signal: AbortSignal): Promise<string> {
    if (!hasPodNetwork(core.self())) return "";
    if (performance.now() < canEncryptUntil) return encryptionPossible;
    const obstacle = await findWireguardObstacle(host, signal);
    if (obstacle === undefined) canEncryptUntil = performance.now() + encryptionTrialMs;
    return obstacle ?? encryptionPossible;
  }

  function podNetworkControllers(member: Member): readonly Controller[] {
    const { nodeId } = member.node;
    const port = (): number => tunnelPort(core.config.current()?.config);
    const config = () => core.config.current()?.config ?? core.self().config;
    const spoofing = preventSpoofing(spec, {
      host,
      notices,
      isWanted: () => config().network["anti-spoofing"] === true,
      onChange: core.config.onChange,
    });
    const { behindNat } = member.node.spec;
    const nat = (known = members()) => natLayout(nodeId, known, core.contact);
    const natDeps = { host, notices, spec, layout: nat, isAlive: core.isAlive };
    const wireguard = createPodEncryption(nodeId, {
      nat,
      dialedAddress: core.mesh.dialedAddress,
      host,
      notices,
      nodeKey: core.nodeKey.privateKey,
      spec,
      isWanted: () => isEncrypted(config()),
    });
    const encryption: PodEncryption = {
      prepare: async (known, signal) => {
        const state = await wireguard.prepare(known, signal);
        if (state !== "failed") spoofing.setEncryption(state);
        return state;
      },
    };
    const mode = () => routingMode(config());
    const [ofWays, ofVotes] = [createTrigger(), createTrigger()];
    const choice = createTunnelChoice(nodeId, {
      members,
      mode,
      tunnelPort: port,
      changed: (what): void => (what === "ways" ? ofWays : ofVotes).fire(),
      now: () => performance.now(),
    });
    const votes = { name: member.node.spec.name, members, choice };
    const publishVotes = wokenBy(publishTunnelVotes(votes, member.kubeAs("kubelet")), ofVotes.trigger);
    const check = checkPodNetwork(spec, {
      host,
      isBusy: core.isBusy,
      notices,
      resident: createResidentAsker(searchPath(host.paths.snap, process.env.PATH)),
      others: createOtherPodProbes(nodeId, { members, isAlive: core.isAlive, kube: member.kubeAs("proxy") }),
      ways: createWaysReview({ host, routes: () => wantedRoutes(nodeId, members()), choice, log }),
      publish: (addresses) => {
        probeAddresses = addresses;
      },
      log,
      now,
    });
    const probe = wokenBy(check, ofWays.trigger);
    return [
      routePods(nodeId, {
        run: host.run,
        // Right after its join, a worker behind NAT may not know itself as a member yet.
        members: () => (behindNat && nat()?.part !== "behind" ? [] : members()),
        nat,
        mode,
        choice: relayedChoice(choice, nat),
        tunnelPort: port,
        hasBrokenOffloads: () => hasBrokenOffloads(host.paths.root, release()),
        encryption,
        kernelRoutes: readKernelRoutes,
        notices,
      }),
      member.afterApiServer(followTunnelVotes(votes, member.kubeAs("proxy"))),
      publishVotes,
      ...(behindNat ? [routeToNodes(spec, natDeps), watchRelays(natDeps)] : []),
      ...(member.isControlPlane
        ? [relayWorkers({ ...natDeps, tunnelPort: port, openKubelet: core.mesh.openKubelet })]
        : []),
      // Workers behind NAT use no tunnel, and could send with any Pod's address through one.
      filterTunnels({ host, notices, members: () => members().filter((each) => !isBehindNat(each)), tunnelPort: port }),
      member.node.firewall === "nftables" ? applyPodTable(spec, host) : applyPodFirewall(spec, host),
      configureFirewalld(spec, host, log),
      configureNetworkManager(host),
      spoofing,
      enforcePolicies(spec, { host, notices, kube: member.kubeAs("proxy") }),
      member.afterApiServer(probe),
    ];
  }

  return {
    api: {
      probeAddresses: () => probeAddresses,
      encryptionSupport,
    },
    // kubelet needs the resolvers and its address when it starts.
    prepare: (signal) =>
      Promise.all([
        nameServers.reconcile(signal),
        core.active()?.node.spec.behindNat && createNatLink(spec(), host, signal),
      ]),
    controllers: [nameServers],
    memberControllers: (member) => {
      probeAddresses = [];
      if (!member.node.kubernetes) return [];
      return [
        enableForwarding(core.self, core),
        routeServices(spec, host, readKernelRoutes),
        restoreServiceRules(spec, core),
        ...(hasPodNetwork(member.node) ? podNetworkControllers(member) : []),
      ];
    },
  };
}

const hasPodNetwork = ({ spec }: LocalNode): boolean => spec.network.nodePodCidrs.length > 0;
