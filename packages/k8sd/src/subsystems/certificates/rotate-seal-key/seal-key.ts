import type { SealKeyState, SealKeysResponse } from "@k8sd/api-types";
import { AppError } from "@k8sd/lib/app-error.ts";
import type { Paths } from "../../../core/host/paths.ts";
import type { Connections } from "../../../core/node/connections.ts";
import type { Self } from "../../../core/node/record.ts";
import type { Audit } from "../../../core/node-db/audit.ts";
import { type Actor, recordAudit } from "../../../core/node-db/record-audit.ts";
import type { ControlPlanePeers } from "../../../core/peers/control-planes.ts";
import type { Roster } from "../../../core/peers/roster.ts";
import { createKeyring } from "../../../core/secrets/keyring.ts";
import { createRotation } from "./rotation.ts";

export interface SealKeyDeps {
  readonly host: { readonly paths: Pick<Paths, "sealKey" | "clusterSecrets"> };
  /** This node's membership; throws before a bootstrap or join. */
  readonly member: () => Self;
  readonly connections: () => Connections;
  readonly roster: Pick<Roster, "members">;
  readonly copies: Pick<ControlPlanePeers, "clientFor">;
  readonly audit: Pick<Audit, "record">;
}

/** Calls that seal a value time out after five seconds. */
const graceMs = 10_000;

/** The seal key for administrators, for this node's controllers and for other control planes. */
export function createSealKey(deps: SealKeyDeps) {
  const ring = createKeyring(deps.host.paths);

  const controlPlanes = () =>
    deps.roster
      .members()
      .filter(({ role, state }) => role === "control-plane" && (state === "active" || state === "leaving"));

  /** Asks all control planes, because any of them may have the missing key. */
  async function fetch(signal: AbortSignal): Promise<readonly Buffer[]> {
    const others = controlPlanes().filter(({ id }) => id !== deps.member().id);
    const answers = await Promise.allSettled(
      others.map(async ({ k8sdAddress }) =>
        (await deps.copies.clientFor(k8sdAddress)).ask("sealKeys", undefined, signal),
      ),
    );
    return answers.flatMap((answer) =>
      answer.status === "fulfilled" ? answer.value.keys.map((key) => Buffer.from(key, "base64")) : [],
    );
  }

  const rotation = createRotation({
    ring,
    fetch,
    graceMs,
    nodeId: () => deps.member().id,
    datastore: () => deps.connections().datastore(),
  });

  async function rotate(signal: AbortSignal): Promise<SealKeyState> {
    await rotation.begin(signal);
    return rotation.follow(signal);
  }

  return {
    follow: rotation.follow,
    state: rotation.state,

    /** Resolves when the rotation has begun. It continues by itself. */
    rotate(caller: Actor, signal: AbortSignal): Promise<SealKeyState> {
      const result = rotate(signal);
      recordAudit(deps.audit, caller, { action: "datastore.rotate-key", details: {} }, result);
      return result;
    },

    /** Returns the keys to another control plane, identified by its own key. Workers get none. */
    async keysFor({ key }: { readonly key?: string }): Promise<SealKeysResponse> {
      if (key === undefined || !controlPlanes().some((member) => member.publicKeyFingerprint === key)) {
        throw new AppError("forbidden", "cannot hand out the seal keys: the caller is not a control plane");
      }
      return { keys: (await ring.keys()).map((bytes) => bytes.toString("base64")) };
    },
  };
}
