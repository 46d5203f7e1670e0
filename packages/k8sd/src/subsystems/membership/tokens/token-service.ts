import { readFile } from "node:fs/promises";
import type { JoinToken } from "@k8sd/api-types";
import { AppError } from "@k8sd/lib/app-error.ts";
import { createExclusive } from "@k8sd/lib/exclusive.ts";
import { withDeadline } from "@k8sd/lib/wait.ts";
import { encodeJoinToken } from "../../../core/ledger/join-token.ts";
import { createLedger } from "../../../core/ledger/ledger.ts";
import { joinTargetsOf, type Targets } from "../../../core/ledger/member-addresses.ts";
import { type JoinTokenRecord, tokenState } from "../../../core/ledger/token-rules.ts";
import { type ContactOf, replaceRemedy } from "../../../core/mesh/contact.ts";
import type { Connections } from "../../../core/node/connections.ts";
import type { Audit } from "../../../core/node-db/audit.ts";
import type { Actor } from "../../../core/node-db/record-audit.ts";
import { fingerprint } from "../../../core/pki/fingerprint.ts";
import type { Seal } from "../../../core/secrets/seal.ts";
import { type Admission, createAdmission, defaultHoldMs } from "./admit-node.ts";
import { createJoinTokens, type JoinTokens, type TokenOrder } from "./issue-join-token.ts";
import { type Swept, sweepTokens } from "./sweep.ts";
import { createThrottle, defaultThrottle } from "./throttle.ts";

export interface TokenServiceDeps {
  readonly connections: () => Pick<Connections, "datastore">;
  readonly hasKubernetesNode: (name: string, signal: AbortSignal) => Promise<boolean>;
  readonly seal: () => Promise<Seal>;
  readonly audit: Audit;
  /** Path of the certificate that join tokens pin. */
  readonly clusterCert: string;
  readonly contact: ContactOf;
  readonly now: () => number;
}

/** Join tokens for the API, and the admission of joining nodes. */
export interface TokenService {
  /** Returns the encoded token for the joining node. */
  create(order: TokenOrder, caller: Actor, signal: AbortSignal): Promise<string>;
  list(signal: AbortSignal): Promise<readonly JoinToken[]>;
  revoke(id: string, caller: Actor, signal: AbortSignal): Promise<void>;
  revokeInvited: JoinTokens["revokeInvited"];
  check: JoinTokens["check"];
  readonly admission: Admission;
  sweep(signal: AbortSignal): Promise<Swept>;
}

/** Nodes can also be added while the Kubernetes API does not answer. */
const kubernetesMs = 3_000;

export function createTokenService(deps: TokenServiceDeps): TokenService {
  const { audit, now } = deps;
  // Shared by all calls, because it counts the wrong secrets of each source.
  const throttle = createThrottle(defaultThrottle, () => performance.now());

  const tokens = async (): Promise<JoinTokens> => {
    const [datastore, seal] = await Promise.all([deps.connections().datastore(), deps.seal()]);
    return createJoinTokens({ datastore, seal, audit, throttle, now });
  };
  const sweep = async (signal: AbortSignal): Promise<Swept> =>
    sweepTokens({ datastore: await deps.connections().datastore(), audit, now }, signal);

  const turns = createExclusive();
  const admission = async (): Promise<Admission> =>
    createAdmission(
      { holdMs: defaultHoldMs },
      {
        datastore: await deps.connections().datastore(),
        tokens: await tokens(),
        turns,
        audit,
        contact: deps.contact,
        now,
      },
    );

  async function refuseTakenName(name: string, signal: AbortSignal): Promise<void> {
    const ledger = createLedger(await deps.connections().datastore());
    const owner = await ledger.memberNamed(name, signal);
    // A node that is still joining may fail and need its token again.
    const isMember = owner?.state === "active" || owner?.state === "leaving";
    if (!isMember && !(await hasNode(name, signal))) return;
    const message = `a node with this name is already part of the cluster: ${JSON.stringify(name)}`;
    const remedy =
      owner?.state === "joining"
        ? "Its join has not ended. If it has failed, wait until it is undone, and try again."
        : owner && replaceRemedy(name, deps.contact(owner.id), "create the token");
    throw new AppError("conflict", message, {
      details: { nameTaken: true },
      ...(remedy === undefined ? {} : { remedy }),
    });
  }

  async function hasNode(name: string, signal: AbortSignal): Promise<boolean> {
    return deps.hasKubernetesNode(name, withDeadline(signal, kubernetesMs)).catch(() => {
      signal.throwIfAborted();
      // The name is free according to the ledger.
      return false;
    });
  }

  async function joinTargets(signal: AbortSignal): Promise<Targets> {
    const ledger = createLedger(await deps.connections().datastore());
    const [config, members] = await Promise.all([ledger.config(signal), ledger.members(signal)]);
    return joinTargetsOf(
      config,
      members.filter(({ role, state }) => role === "control-plane" && state === "active"),
    );
  }

  return {
    create: async (order, caller, signal) => {
      if (order.name !== "") await refuseTakenName(order.name, signal);
      const targets = await joinTargets(signal);
      if (targets.addresses.length === 0) {
        throw new AppError("unavailable", "cannot create a join token: the datastore has no record of the cluster", {
          remedy: "Run 'k8s status' to see what is missing.",
        });
      }
      await sweep(signal);
      const { secret } = await (await tokens()).create(order, caller, signal);
      const certificate = await readFile(deps.clusterCert, "utf8");
      return encodeJoinToken({ role: order.role, secret, fingerprint: fingerprint(certificate), ...targets });
    },
    list: async (signal) => {
      await sweep(signal);
      const all = await (await tokens()).list(signal);
      return all.map((token) => shown(token, now()));
    },
    revoke: async (id, caller, signal) => {
      await (await tokens()).revoke(id, caller, signal);
      // Releases the reservations of nodes that were joining with it.
      await sweep(signal);
    },
    revokeInvited: async (nodeId, caller, signal) => {
      await (await tokens()).revokeInvited(nodeId, caller, signal);
      await sweep(signal);
    },
    check: async (secret, claim, signal) => (await tokens()).check(secret, claim, signal),
    admission: onlineAdmission(admission),
    sweep,
  };
}

function shown(token: JoinTokenRecord, now: number): JoinToken {
  const { id, role, name, uses, used, holds, cidrs, createdAt, expiresAt } = token;
  return {
    id,
    role,
    name,
    state: tokenState(token, now),
    uses,
    used,
    joining: Object.keys(holds).length,
    cidrs: [...cidrs],
    created: new Date(createdAt).toISOString(),
    expires: new Date(expiresAt).toISOString(),
  };
}

/** Opens the datastore at each call: only members have one, and it changes when the node joins another cluster. */
function onlineAdmission(admission: () => Promise<Admission>): Admission {
  return {
    reserve: async (...args) => (await admission()).reserve(...args),
    begin: async (...args) => (await admission()).begin(...args),
    renew: async (...args) => (await admission()).renew(...args),
    commit: async (...args) => (await admission()).commit(...args),
    release: async (...args) => (await admission()).release(...args),
  };
}
