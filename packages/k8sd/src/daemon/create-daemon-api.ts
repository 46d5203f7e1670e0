import { createHash } from "node:crypto";
import { readFile } from "node:fs/promises";
import type {
  GetClusterConfigResponse,
  GetOperationResponse,
  NodeStatus,
  OperationStatus,
  SnapRefreshStatusResponse,
} from "@k8sd/api-types";
import { AppError, isKind } from "@k8sd/lib/app-error.ts";
import type { Exclusive } from "@k8sd/lib/exclusive.ts";
import { readTextIfThere } from "@k8sd/lib/read-file.ts";
import { toConfigResponse } from "../core/config/user-facing.ts";
import { readMachineNetwork } from "../core/host/machine-network.ts";
import type { SnapPackage, SnapTarget } from "../core/host/snap-package.ts";
import { parseKubeconfig, renderKubeconfig } from "../core/kube/kubeconfig.ts";
import { nodes } from "../core/kube/resources.ts";
import { createLedger } from "../core/ledger/ledger.ts";
import { createLedgerStore } from "../core/ledger/store.ts";
import { contactOf } from "../core/mesh/contact.ts";
import type { Liveness } from "../core/mesh/member-table.ts";
import type { NodeContext } from "../core/node/context.ts";
import type { LocalNode } from "../core/node/record.ts";
import { deferredRun } from "../core/operations/deferred.ts";
import type { OperationRun } from "../core/operations/runner.ts";
import { operationStatus } from "../core/operations/status.ts";
import type { PeerClient } from "../core/peers/client.ts";
import type { ControlPlanePeers } from "../core/peers/control-planes.ts";
import type { Roster } from "../core/peers/roster.ts";
import { createMoves } from "../subsystems/address/move-member.ts";
import { createSetAddress } from "../subsystems/address/set-address.ts";
import { type AuthTokens, createAuthTokens } from "../subsystems/auth/auth-tokens.ts";
import { createRestore } from "../subsystems/backup/restore/restore.ts";
import { createSnapshots } from "../subsystems/backup/snapshots.ts";
import { approveRequests } from "../subsystems/certificates/approve.ts";
import { createRefresh } from "../subsystems/certificates/refresh.ts";
import { createAuthorities } from "../subsystems/certificates/rotate-ca/authorities.ts";
import { createSealKey } from "../subsystems/certificates/rotate-seal-key/seal-key.ts";
import { createWorkerSigning } from "../subsystems/certificates/sign-for-worker.ts";
import { certificateMetrics, certificatesStatus } from "../subsystems/certificates/status.ts";
import { createConfigure } from "../subsystems/configuration/change/configure.ts";
import { readExternalAccess, withAccess } from "../subsystems/configuration/change/external-datastore.ts";
import { createPreview } from "../subsystems/configuration/change/preview.ts";
import { createMigration } from "../subsystems/datastore/migrate/migrate.ts";
import { createImagesApi } from "../subsystems/images/api.ts";
import { planBootstrap } from "../subsystems/membership/bootstrap/plan.ts";
import { type BootstrapOrder, prepareBootstrap } from "../subsystems/membership/bootstrap/prepare.ts";
import { createMembers } from "../subsystems/membership/join/admit-member.ts";
import { createJoin } from "../subsystems/membership/join/join.ts";
import { createTokenService } from "../subsystems/membership/tokens/token-service.ts";
import { routeProtocol } from "../subsystems/network/routing/route-protocol.ts";
import { createRecoveryApi } from "../subsystems/recovery/api.ts";
import { createStatusApi } from "../subsystems/status/api.ts";
import { nodeVersions } from "../subsystems/status/versions.ts";
import { createUpgradeApi } from "../subsystems/upgrade/api.ts";

export interface ClusterDeps extends NodeContext {
  readonly roster: Pick<Roster, "members" | "replace" | "heardAt">;
  readonly copies: ControlPlanePeers;
  /** Undefined without a mesh. */
  readonly liveness: () => ReadonlyMap<string, Liveness> | undefined;
  /** Lifetime of renewed certificates; set only by tests. */
  readonly lifetimeMs: number | undefined;
  /** For work that writes the node's certificates. */
  readonly exclusive: Exclusive;
  /** Connects a worker to a control plane. */
  readonly link: () => Promise<PeerClient | undefined>;
  /** Called when k8sd's own connections have to use new certificates. */
  readonly renewed: () => void;
}

/** Upper limit of a caller's timeout. */
const maxBootstrapMs = 3_600_000;
const readNetworkMs = 10_000;
const capiTokenKey = "k8sd/tokens/capi";

/** Implements the daemon's reads and changes of the node and its cluster, independent of the transport. */
export function createDaemonApi(deps: ClusterDeps) {
  const { host, identity, runner, journal, member } = deps;

  const preview = createPreview({
    self: () => member().node,
    members: deps.roster.members,
    files: host.services.files,
  });
  const records = async () => createLedgerStore(await deps.connections().datastore());
  const tokens = async (): Promise<AuthTokens> => createAuthTokens(await records(), await deps.seal());

  const contact = (id: string) => contactOf(deps.liveness()?.get(id), deps.now());
  const joinTokens = createTokenService({
    connections: deps.connections,
    hasKubernetesNode: async (name, signal) => {
      if (!member().node.kubernetes) return false;
      const kube = await deps.connections().kube();
      return kube.get(nodes, { name }, { signal }).then(
        () => true,
        (error: unknown) => {
          if (isKind(error, "not-found")) return false;
          throw error;
        },
      );
    },
    seal: deps.seal,
    audit: deps.audit,
    clusterCert: host.paths.clusterCert,
    contact,
    now: deps.now,
  });

  const sealKey = createSealKey({ ...deps, member });
  const migration = createMigration({ ...deps, member, sealKey, datastore: () => deps.connections().datastore() });
  /** False also when the Node does not exist. */
  async function isNodeReady(name: string, signal: AbortSignal): Promise<boolean> {
    if (!member().node.kubernetes) return false;
    const { items } = await (await deps.connections().kube()).list(nodes, {
      fieldSelector: `metadata.name=${name}`,
      signal,
    });
    return items.some((node) =>
      node.status?.conditions?.some(({ type, status }) => type === "Ready" && status === "True"),
    );
  }

  const kubeOf = ({ kubernetes }: Pick<LocalNode, "kubernetes">) =>
    kubernetes ? deps.connections().kube() : undefined;
  const members = createMembers({
    paths: host.paths,
    interfaces: host.interfaces,
    connections: deps.connections,
    tokens: joinTokens,
    seal: deps.seal,
    kube: () => kubeOf(member().node),
    audit: deps.audit,
    migration,
    contact,
    self: member,
    now: deps.now,
  });
  const join = createJoin({
    ...deps,
    kubernetes: deps.kubernetes,
    memberName: () => identity.read()?.node.spec.name,
  });

  const recovery = createRecoveryApi({ ...deps, paths: host.paths, member });

  function typedRun(run: OperationRun): { id: string; events: OperationRun["events"]; result: Promise<NodeStatus> } {
    return { id: run.id, events: run.events, result: run.result as Promise<NodeStatus> };
  }

  async function beginBootstrap(order: BootstrapOrder, requestId: string): Promise<OperationRun> {
    const { input, secret, notes } = prepareBootstrap(order, {
      host,
      network: await readMachineNetwork(host, routeProtocol, AbortSignal.timeout(readNetworkMs)),
      machine: deps.machine,
      kubernetes: deps.kubernetes,
      nodeId: deps.nodeKey.id,
      now: deps.now(),
    });
    const timeoutMs = order.timeoutMs === 0 ? maxBootstrapMs : order.timeoutMs;
    return runner.start(planBootstrap(input, requestId, notes), {
      secret: { pki: secret },
      timeoutMs: Math.min(timeoutMs, maxBootstrapMs),
    });
  }

  function snapPackage(): SnapPackage {
    if (host.snapPackage !== undefined) return host.snapPackage;
    throw new AppError("unavailable", "k8sd was not installed as a snap", {
      remedy: "Update it in the way it was installed.",
      retryable: false,
    });
  }

  return {
    bootstrap(order: BootstrapOrder, { requestId }: { readonly requestId: string }) {
      const known = runner.find(requestId);
      if (known !== undefined) return typedRun(known);
      if (identity.read() !== undefined) {
        throw new AppError("already-initialised", "cluster is already bootstrapped");
      }
      return deferredRun<NodeStatus>(requestId, beginBootstrap(order, requestId));
    },

    ...createStatusApi({ ...deps, contact, member, moving: migration.moving }),
    nodeVersions: (signal: AbortSignal) => nodeVersions(deps, signal),

    async kubeconfig(server: string): Promise<string> {
      const { spec } = member().node;
      const own = parseKubeconfig(await readFile(spec.paths.kubeconfig.admin, "utf8"));
      return renderKubeconfig({ ...own, server: serverOf(server, spec.k8sdAddress, spec.securePort) });
    },

    async clusterConfig(signal: AbortSignal): Promise<GetClusterConfigResponse> {
      const { node } = member();
      const config = (await createLedger(await deps.connections().datastore()).config(signal)) ?? node.config;
      return toConfigResponse(withAccess(config, await readExternalAccess(config, node, await deps.seal())));
    },

    configure: createConfigure({ ...deps, self: () => member().node, preview }),

    async setCapiAuthToken(token: string, signal: AbortSignal): Promise<void> {
      if (token === "") throw new AppError("invalid", "token cannot be empty", { field: "token" });
      // Only the hash is stored, because the token is compared and never shown.
      await (await records()).write([{ key: capiTokenKey, value: { sha256: sha256(token).toString("hex") } }], signal);
    },

    async headerTokenHash(
      header: "capi-auth-token" | "node-token",
      signal: AbortSignal,
    ): Promise<Uint8Array | undefined> {
      if (header === "capi-auth-token") {
        const stored = await (await records()).read<{ sha256: string }>(capiTokenKey, signal);
        return stored && Buffer.from(stored.value.sha256, "hex");
      }
      const token = await readTextIfThere(host.paths.nodeToken);
      return token === undefined ? undefined : sha256(token.trim());
    },

    authTokens: {
      create: async (...args: Parameters<AuthTokens["create"]>) => (await tokens()).create(...args),
      revoke: async (...args: Parameters<AuthTokens["revoke"]>) => (await tokens()).revoke(...args),
      check: async (...args: Parameters<AuthTokens["check"]>) => (await tokens()).check(...args),
    },

    isNodeReady,
    join: join.join,
    members,
    joinTokens,
    address: createSetAddress({ ...deps, member, recovery }),
    certificates: {
      ...createRefresh(deps),
      signForWorker: createWorkerSigning({ ...deps, paths: host.paths }),
      approve: async (seed: bigint, signal: AbortSignal) => {
        if (member().node.kubernetes) await approveRequests(seed, await deps.connections().kube(), signal);
      },
      status: () => certificatesStatus(deps),
      metrics: () => certificateMetrics(member().node),
    },
    authorities: createAuthorities({ ...deps, sealKey, kube: () => kubeOf(member().node) }),
    moves: createMoves({ ...deps, paths: host.paths, contact }),
    recovery,
    migration,
    sealKey,
    snapshots: {
      ...createSnapshots({
        ...deps,
        paths: host.paths,
        self: () => member().node,
        isMember: () => identity.read() !== undefined,
        members: deps.roster.members,
      }),
      ...createRestore({ ...deps, kubernetes: deps.kubernetes }),
    },

    upgrade: createUpgradeApi({ ...deps, paths: host.paths, contact }),

    images: createImagesApi({ ...deps, paths: host.paths, contact }),

    audit: (limit: number) => deps.audit.latest(limit),

    snap: {
      refresh: async (target: SnapTarget, signal: AbortSignal) => snapPackage().refresh(target, signal),
      status: async (id: string, signal: AbortSignal): Promise<SnapRefreshStatusResponse> => {
        // A refresh of a snap that is up to date has no change.
        if (id === "") return { status: "Done", completed: true, errorMessage: "" };
        const { status, ready, error } = await snapPackage().change(id, signal);
        return { status, completed: ready, errorMessage: error };
      },
    },

    operations: {
      list: (): readonly OperationStatus[] => runner.list().map(operationStatus),
      get: (id: string): GetOperationResponse | undefined => {
        const operation = journal.byId(id);
        return operation && { operation: operationStatus(operation), events: [...runner.events(id)] };
      },
      follow: (id: string) => {
        const operation = journal.byId(id);
        return operation && runner.find(operation.requestId);
      },
      cancel: (id: string): boolean => runner.cancel(id) || join.cancel(id),
    },
  };
}

function sha256(text: string): Buffer {
  return createHash("sha256").update(text).digest();
}

/** Completes the requested server with `https://`. Defaults to the node's API server. */
function serverOf(requested: string, k8sdAddress: string, securePort: number): string {
  if (requested === "") return `https://${k8sdAddress.slice(0, k8sdAddress.lastIndexOf(":"))}:${securePort}`;
  return requested.startsWith("http") ? requested : `https://${requested}`;
}
