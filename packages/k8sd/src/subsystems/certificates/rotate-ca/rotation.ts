import { randomUUID } from "node:crypto";
import { readFile } from "node:fs/promises";
import type { AuthorityRotation, RotateAuthoritiesRequest, SealKeyState } from "@k8sd/api-types";
import { AppError } from "@k8sd/lib/app-error.ts";
import { createLedger } from "../../../core/ledger/ledger.ts";
import { createRefusedConfig } from "../../../core/ledger/refused-config.ts";
import {
  createLedgerStore,
  type Guard,
  type LedgerStore,
  type Stored,
  type Write,
} from "../../../core/ledger/store.ts";
import type { ContactOf } from "../../../core/mesh/contact.ts";
import type { NodeContext } from "../../../core/node/context.ts";
import { type Actor, systemActor } from "../../../core/node-db/record-audit.ts";
import { createApiPair } from "../../../core/pki/api-certificate.ts";
import { createSuccessors, replaceableAuthorities, replaceableSecrets } from "../../../core/pki/create-successors.ts";
import type { SuppliedPki } from "../../../core/pki/supplied.ts";
import { readClusterSecrets } from "../../../core/secrets/cluster-secrets.ts";
import {
  openRotated,
  type RotatedSecrets,
  type RotationPhase,
  type RotationRecord,
  rotatedSecretsKey,
  rotationKey,
  sealRotated,
  secretsOf,
} from "../../../core/secrets/rotated-secrets.ts";
import { isMoving } from "../rotate-seal-key/rotation.ts";
import { createProgress, progressPrefix } from "./progress.ts";

export interface RotationDeps extends Pick<NodeContext, "connections" | "host" | "member" | "now" | "seal"> {
  readonly contact: ContactOf;
  readonly sealKey: {
    readonly state: (signal: AbortSignal) => Promise<SealKeyState | undefined>;
    readonly rotate: (caller: Actor, signal: AbortSignal) => Promise<SealKeyState>;
  };
  /** Revokes the tokens that a copy of the old seal key reveals. Returns false when the guard failed. */
  readonly revokeTokens: (guard: Guard, signal: AbortSignal) => Promise<boolean>;
  /** Replaces credentials in the cluster that no node has in its files. */
  readonly inKubernetes: {
    /** Has tokens signed anew that are stored in Secrets. */
    readonly renewTokens: (key: string, signal: AbortSignal) => Promise<void>;
    /** Removes old CAs from what API servers publish for other servers. */
    readonly publishAuthorities: (secrets: SuppliedPki, signal: AbortSignal) => Promise<void>;
  };
}

/** What the cluster is at. */
export interface CurrentRotation {
  readonly record: Stored<RotationRecord>;
  readonly secrets: RotatedSecrets;
}

/** kubelet gives Pods new tokens after its restart with a new certificate, and at the latest before the usual lifetime of an hour. */
const tokensMs = 60 * 60_000;
/** Without a restart, kubelet replaces tokens within a day. */
const tokensAtLatestMs = 25 * 3_600_000;

/**
 * Replaces the cluster's CAs and the key for service accounts (`RotationPhase`). Each node applies the phase that the datastore
 * records, and reports it. Any control plane begins the next one when all nodes have reported. Every step can be repeated.
 */
export function createAuthorityRotation(deps: RotationDeps) {
  const { now } = deps;
  const open = async () => createLedgerStore(await deps.connections().datastore());

  const progress = createProgress(() => deps.connections().datastore());
  const { unready } = progress;

  async function read(store: LedgerStore, signal: AbortSignal): Promise<CurrentRotation | undefined> {
    const [record, sealed] = await store.readAll([rotationKey, rotatedSecretsKey], signal);
    if (record === undefined) return undefined;
    const secrets = sealed === undefined ? { old: {} } : openRotated(sealed.value as string, await deps.seal());
    return { record: record as Stored<RotationRecord>, secrets };
  }

  /** Does nothing when another control plane was first. */
  async function enter(
    store: LedgerStore,
    seen: Stored<RotationRecord> | undefined,
    phase: RotationPhase,
    signal: AbortSignal,
    { secrets, ...more }: Partial<RotationRecord> & { readonly secrets?: RotatedSecrets } = {},
  ): Promise<void> {
    const value: RotationRecord = { id: randomUUID(), phase, ...more };
    const writes: Write[] = [{ key: rotationKey, value }];
    if (secrets !== undefined) writes.push({ key: rotatedSecretsKey, value: sealRotated(secrets, await deps.seal()) });
    // Also of nodes that were removed since.
    const former = phase === "seal" ? await store.keys(progressPrefix, signal) : [];
    writes.push(...former.map((key) => ({ key, value: undefined })));
    await store.swap([{ key: rotationKey, seen }], writes, signal);
  }

  /** Changes the record of the present phase, unless another control plane was first. */
  const amend = (
    store: LedgerStore,
    seen: Stored<RotationRecord>,
    more: Partial<RotationRecord>,
    signal: AbortSignal,
  ) => store.swap([{ key: rotationKey, seen }], [{ key: rotationKey, value: { ...seen.value, ...more } }], signal);

  /** Tokens in Secrets are renewed only now, because kube-apiserver refuses earlier copies of them from then on. */
  async function keepOnly(
    store: LedgerStore,
    seen: Stored<RotationRecord>,
    secrets: RotatedSecrets,
    signal: AbortSignal,
    more: Partial<RotationRecord> = {},
  ): Promise<void> {
    await deps.inKubernetes.renewTokens(secrets.old["service-account-key"] ?? "", signal);
    await enter(store, seen, "done", signal, { ...more, secrets });
  }

  /** Ends the old keys and CAs, all tokens, and the key of k8sd's API unless a node could not follow that. */
  async function endOld(store: LedgerStore, seen: Stored<RotationRecord>, next: SuppliedPki, signal: AbortSignal) {
    if (!(await deps.revokeTokens({ key: rotationKey, seen }, signal))) return;
    const outdated = (await progress.outdated(signal)).map(({ name }) => name);
    if (outdated.length > 0) {
      return keepOnly(store, seen, { old: next }, signal, { endsTokens: true, apiKeyKeptFor: outdated });
    }
    const api = createApiPair(await readFile(deps.host.paths.clusterCert, "utf8"));
    return keepOnly(store, seen, { old: next, api }, signal, { endsTokens: true });
  }

  /** Creates the new keys and CAs when a new seal key is in use. */
  async function create(store: LedgerStore, { record, secrets }: CurrentRotation, signal: AbortSignal): Promise<void> {
    const state = await deps.sealKey.state(signal);
    if (state !== undefined && isMoving(state)) return;
    if (state === undefined || state.id === record.value.sealKey) {
      // The command was interrupted, or the new key was lost with its node.
      await deps.sealKey.rotate(systemActor, signal);
      return;
    }
    const own = await readClusterSecrets(deps.host.paths, await deps.seal());
    // This node may not have completed the last replacement.
    const old = replaceableSecrets({ ...own, ...secretsOf("done", secrets) });
    await enter(store, record, "trust", signal, { secrets: { old, next: createSuccessors(old, new Date(now())) } });
  }

  /** Begins the next phase when all nodes have completed this one. */
  async function advance({ record, secrets }: CurrentRotation, signal: AbortSignal): Promise<void> {
    const store = await open();
    const { phase, id, completedAt, isPaused } = record.value;
    if (isPaused) return;
    const change = (more: Partial<RotationRecord>) => amend(store, record, more, signal);
    if (completedAt !== undefined) {
      if (phase === "revert" && now() - completedAt > tokensAtLatestMs)
        await keepOnly(store, record, { old: secrets.old }, signal);
      return;
    }
    if (phase === "seal") return create(store, { record, secrets }, signal);
    const missing = await unready(id, signal);
    if (phase === "done") {
      // Not before, because API servers publish the CAs that they still accept. Workers have no part in this.
      if (missing.some(({ role }) => role === "control-plane")) return;
      const secretsNow = secretsOf(phase, secrets);
      if (!record.value.isPublished) {
        await deps.inKubernetes.renewTokens(secretsNow["service-account-key"] ?? "", signal);
        await deps.inKubernetes.publishAuthorities(secretsNow, signal);
        // Again, because the datastore has accepted the old CA until now.
        if (record.value.endsTokens && !(await deps.revokeTokens({ key: rotationKey, seen: record }, signal))) return;
        await change({ isPublished: true });
        return;
      }
    }
    if (missing.length > 0) return;
    switch (phase) {
      case "trust":
        return enter(store, record, "sign", signal);
      case "sign":
        return enter(store, record, "issue", signal);
      default:
        await change({ completedAt: now() });
    }
  }

  /** Control planes do not change the arguments of their programs then, which a replacement needs. */
  async function refuseWhileSettingsDiffer(signal: AbortSignal): Promise<void> {
    const datastore = await deps.connections().datastore();
    const [refused, config] = await Promise.all([
      createRefusedConfig(datastore).read(signal),
      createLedger(datastore).storedConfig(signal),
    ]);
    if (refused === undefined || refused.revision !== config?.revision) return;
    const reason = `the latest configuration is not in use, because a service on ${refused.node} did not start with it`;
    throw new AppError("conflict", `cannot replace the CAs: ${reason}`, { remedy: "Correct it with 'k8s set' first." });
  }

  async function begin(store: LedgerStore, signal: AbortSignal): Promise<void> {
    const current = await read(store, signal);
    const { phase, completedAt } = current?.record.value ?? { phase: "done", completedAt: 0 };
    if (current?.record.value.isPaused) return void (await amend(store, current.record, { isPaused: false }, signal));
    if (phase === "revert") return enter(store, current?.record, "trust", signal);
    if (phase !== "done") return;
    if (completedAt === undefined) {
      const names = (await unready(current?.record.value.id ?? "", signal)).map(({ name }) => name);
      throw new AppError(
        "conflict",
        `cannot replace the CAs again: ${names.join(", ")} still has to take part in the last replacement`,
        { remedy: "Start these nodes, or remove them from the cluster." },
      );
    }
    await refuseWhileSettingsDiffer(signal);
    const { id } = (await deps.sealKey.state(signal)) ?? (await deps.sealKey.rotate(systemActor, signal));
    await enter(store, current?.record, "seal", signal, { sealKey: id });
  }

  async function pause(store: LedgerStore, signal: AbortSignal): Promise<void> {
    // Another control plane may begin the next phase meanwhile.
    for (;;) {
      const record = (await read(store, signal))?.record;
      if (record === undefined || !["seal", "trust", "sign"].includes(record.value.phase)) {
        throw new AppError("conflict", "cannot pause the replacement of the CAs: no further step begins by itself", {
          remedy: "See how far it is with 'k8s certs rotation'.",
        });
      }
      if (record.value.isPaused) return;
      await amend(store, record, { isPaused: true }, signal);
    }
  }

  async function absentControlPlanes(signal: AbortSignal): Promise<readonly string[]> {
    const members = await createLedger(await deps.connections().datastore()).members(signal);
    return members
      .filter(({ id, role, state }) => role === "control-plane" && state === "active" && id !== deps.member().id)
      .flatMap(({ id, name }) => (deps.contact(id) === "answers" ? [] : [name]));
  }

  async function finish(store: LedgerStore, force: boolean, signal: AbortSignal): Promise<void> {
    const current = await read(store, signal);
    if (current === undefined || current.record.value.phase === "done") return;
    const { record, secrets } = current;
    const refuse = (reason: string, remedy: string) =>
      new AppError("conflict", `cannot end the old keys and CAs: ${reason}`, { remedy });
    const missing = await unready(record.value.id, signal);
    const names = missing.map(({ name }) => name).join(", ");
    if (record.value.phase !== "issue") {
      throw refuse("not all nodes use the new ones", "Wait for 'k8s certs rotate'.");
    }
    // Workers get the new ones from a control plane, which they identify in another way.
    if (missing.some(({ role }) => role === "control-plane") || (missing.length > 0 && !force))
      throw refuse(`${names} does not use the new ones yet`, `Start ${names}, or remove it from the cluster.`);
    // The last revocation of tokens would wait for its return, and end those that were created until then.
    const absent = (await absentControlPlanes(signal)).join(", ");
    if (absent !== "") throw refuse(`${absent} does not respond`, `Start ${absent}, or remove it from the cluster.`);
    const from = finishFrom(current);
    if (!force && (from === undefined || from > now())) {
      const time = from === undefined ? "" : ` until ${new Date(from).toISOString()}`;
      throw refuse(
        `Pods may still use tokens of the old key${time}`,
        "Try again then. With --force, restart the Pods that are refused.",
      );
    }
    if (secrets.next === undefined) return;
    await endOld(store, record, secrets.next, signal);
    // That does nothing when another control plane has changed the record meanwhile.
    await finish(store, force, signal);
  }

  async function revert(store: LedgerStore, signal: AbortSignal): Promise<void> {
    const current = await read(store, signal);
    if (current?.record.value.phase === "seal") {
      // Nothing is created yet. Without an earlier replacement, no record is left.
      if (Object.keys(current.secrets.old).length > 0) await enter(store, current.record, "done", signal);
      else
        await store.swap(
          [{ key: rotationKey, seen: current.record }],
          [{ key: rotationKey, value: undefined }],
          signal,
        );
      return;
    }
    if (current?.secrets.next === undefined) {
      throw new AppError("conflict", "cannot return to the old keys and CAs: the cluster has no others", {
        remedy: "Replace them again with 'k8s certs rotate'.",
      });
    }
    if (current.record.value.phase !== "revert") await enter(store, current.record, "revert", signal);
  }

  async function state(signal: AbortSignal): Promise<AuthorityRotation> {
    const store = await open();
    const seal = await deps.seal();
    const [current, own] = await Promise.all([read(store, signal), readClusterSecrets(deps.host.paths, seal)]);
    const replaceable = replaceableAuthorities(own);
    const external = (["ca", "client-ca", "front-proxy-ca", "etcd-ca"] as const).filter(
      (name) => own[`${name}-crt`] && !replaceable.includes(name),
    );
    const { isPaused, apiKeyKeptFor } = current?.record.value ?? {};
    const base = {
      external: [...external],
      ...(isPaused ? { paused: true as const } : {}),
      ...(apiKeyKeptFor === undefined ? {} : { "api-key-kept-for": [...apiKeyKeptFor] }),
    };
    if (current === undefined) return { ...base, phase: "none", "waiting-for": [] };
    const { phase, id, completedAt } = current.record.value;
    if (phase === "done" && completedAt !== undefined) return { ...base, phase: "none", "waiting-for": [] };
    if (phase === "seal") {
      const sealKey = await deps.sealKey.state(signal);
      return { ...base, phase, "waiting-for": sealKey?.["waiting-for"] ?? [] };
    }
    const from = finishFrom(current);
    const missing = completedAt === undefined ? await unready(id, signal) : [];
    const planes = missing.filter(({ role }) => role === "control-plane");
    // Workers change to the new key of k8sd's API after the control planes.
    const waiting = current.secrets.api !== undefined && planes.length > 0 ? planes : missing;
    return {
      ...base,
      phase,
      "waiting-for": waiting.map(({ name }) => name),
      ...(from === undefined ? {} : { "finish-from": new Date(from).toISOString() }),
    };
  }

  return {
    state,
    advance,
    current: async (signal: AbortSignal) => read(await open(), signal),

    complete: progress.complete,

    async change(
      action: RotateAuthoritiesRequest["action"],
      force: boolean,
      signal: AbortSignal,
    ): Promise<AuthorityRotation> {
      const store = await open();
      if (action === "begin") await begin(store, signal);
      else if (action === "pause") await pause(store, signal);
      else if (action === "finish") await finish(store, force, signal);
      else await revert(store, signal);
      return state(signal);
    },
  };
}

export type AuthorityRotationControl = ReturnType<typeof createAuthorityRotation>;

/** From when on no Pod needs a token of the old key. */
function finishFrom({ record, secrets }: CurrentRotation): number | undefined {
  const { phase, completedAt } = record.value;
  if (phase !== "issue" || completedAt === undefined) return undefined;
  return completedAt + (secrets.next?.["client-ca-crt"] ? tokensMs : tokensAtLatestMs);
}
