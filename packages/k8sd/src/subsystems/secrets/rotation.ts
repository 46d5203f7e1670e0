import { isDeepStrictEqual } from "node:util";
import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import { errorText } from "@k8sd/lib/app-error.ts";
import type { KubeClient } from "../../core/kube/kube-client.ts";
import { isTaken, withClusterLock } from "../../core/ledger/lock.ts";
import { createLedgerStore, type LedgerStore, type Stored } from "../../core/ledger/store.ts";
import { type EncryptionFileDeps, syncEncryptionFile } from "../../core/secrets/encryption-file.ts";
import {
  type EncryptionKeys,
  keysWrite,
  onlyNewest,
  sealIdOf,
  swapKeys,
  switchEncryptionOn,
  withNewKey,
} from "../../core/secrets/encryption-keys.ts";
import { type KeyRecord, sealRecordKey } from "../../core/secrets/saved-keys.ts";
import { type ApiServerDeps, type ApiServerPaths, readSecretsStorage, whyNotLoaded } from "./api-server.ts";
import { hasReached, type Progress, type Report, readProgress, reportKey, type Stage } from "./progress.ts";
import { rewriteSecrets } from "./stored-secrets.ts";

export interface RotationDeps extends EncryptionFileDeps, Pick<ApiServerDeps, "extraArgs"> {
  readonly nodeId: string;
  readonly paths: ApiServerPaths;
  readonly datastore: () => Promise<Datastore>;
  readonly kube: () => Promise<Pick<KubeClient, "raw" | "patch">>;
  /** Removes plain text from the files of this node's datastore. */
  readonly erase: (signal: AbortSignal) => Promise<void>;
  /** Longer than a write that kube-apiserver began with the previous key. */
  readonly graceMs: number;
}

/** Until a lost file is written again. */
const idleMs = 60_000;
/** Until a removed control plane is noticed. */
const othersMs = 10_000;
const ownMs = 3_000;
/** Failed work is repeated less and less often, because it reads all Secrets or restarts the datastore. */
const firstRetryMs = 5_000;
const lastRetryMs = 600_000;

function nextPhase(keys: EncryptionKeys): EncryptionKeys {
  if (keys.phase === "read") return { ...keys, phase: "write", writer: keys.newest.name };
  if (keys.phase === "write") return { ...keys, phase: "rewrite" };
  return keys.phase === "rewrite" && keys.hasPlainText ? { ...keys, phase: "erase" } : onlyNewest(keys);
}

/**
 * Introduces a new key for Secrets:
 *
 *   read ──all can decrypt──► write ──all encrypt──► rewrite ──no Secret has another key──► (erase) ──► done
 *
 * The phase is recorded in the ledger, and any control plane begins the next one when all have reported. An absent control plane delays
 * the rotation, so that no API server meets a Secret that it cannot read.
 * @returns a function that does what this node can do now, and resolves to the longest pause until its next call
 */
export function createRotation(deps: RotationDeps): (signal: AbortSignal) => Promise<number> {
  const { nodeId } = deps;
  /** This node's time in a phase. */
  let current = { id: "", notBefore: 0, failures: 0 };

  async function report(seen: Stored<EncryptionKeys>, progress: Progress, own: Report, signal: AbortSignal) {
    if (progress.reports.some((known) => isDeepStrictEqual(known, own))) return;
    await swapKeys(createLedgerStore(await deps.datastore()), seen, [{ key: reportKey(nodeId), value: own }], signal);
  }

  /** Runs work that one node does at a time. @returns "later" when it is not due or another node has the turn, or the reason of a failure */
  async function attempt(work: (signal: AbortSignal) => Promise<void>, signal: AbortSignal) {
    if (performance.now() < current.notBefore) return "later";
    try {
      await withClusterLock(await deps.datastore(), { name: "secrets", signal, waitMs: 0 }, work);
      return "done";
    } catch (error) {
      signal.throwIfAborted();
      if (isTaken(error)) return "later";
      current.notBefore = performance.now() + Math.min(firstRetryMs * 2 ** current.failures++, lastRetryMs);
      return { reason: errorText(error) };
    }
  }

  async function rewrite({ newest }: EncryptionKeys, signal: AbortSignal): Promise<void> {
    const { prefix } = await readSecretsStorage(deps.paths);
    await rewriteSecrets(newest.name, { datastore: await deps.datastore(), prefix }, await deps.kube(), signal);
  }

  /** Works towards the stage that the phase needs. @returns undefined when there is nothing new to report */
  async function catchUp({ digest, needed }: Progress, own: Report | undefined, signal: AbortSignal) {
    const at = (stage: Stage, reason?: string): Report => ({ nodeId, digest, stage, ...(reason && { reason }) });
    if (needed === "stored") return at("stored");
    if (!hasReached(own, digest, "loaded")) {
      const reason = await whyNotLoaded(digest, deps, signal);
      return at(reason === undefined ? "loaded" : "stored", reason);
    }
    // Not with the lock's signal: the lock ends while the datastore restarts.
    const outcome = await attempt(() => deps.erase(signal), signal);
    if (outcome === "later") return undefined;
    return outcome === "done" ? at("erased") : at("loaded", outcome.reason);
  }

  async function advance(seen: Stored<EncryptionKeys>, signal: AbortSignal): Promise<number> {
    const keys = seen.value;
    const datastore = await deps.datastore();
    const store = createLedgerStore(datastore);
    const progress = await readProgress(datastore, keys, signal);
    const { digest, needed, reports } = progress;
    const own = reports.find((known) => known.nodeId === nodeId);
    if (!hasReached(own, digest, needed)) {
      const news = await catchUp(progress, own, signal);
      if (news !== undefined) await report(seen, progress, news, signal);
      return ownMs;
    }
    if (!progress.isComplete) return othersMs;
    if (!progress.isOn) {
      await switchEncryptionOn(store, signal);
      return 0;
    }
    const outcome = keys.phase === "rewrite" ? await attempt((held) => rewrite(keys, held), signal) : "done";
    if (typeof outcome === "object")
      await report(seen, progress, { nodeId, digest, stage: "loaded", ...outcome }, signal);
    if (outcome !== "done") return ownMs;
    const next = nextPhase(keys);
    const ended =
      next.phase === "done" ? reports.map((each) => ({ key: reportKey(each.nodeId), value: undefined })) : [];
    await swapKeys(store, seen, [keysWrite(next, await deps.seal()), ...ended], signal);
    return 0;
  }

  /** During a change of the seal key, a control plane could still seal the new key with the former one. */
  async function mayRotate(store: LedgerStore, signal: AbortSignal): Promise<boolean> {
    const { coming, leaving } = (await store.read<KeyRecord>(sealRecordKey, signal))?.value ?? {};
    return (coming ?? leaving ?? (await readSecretsStorage(deps.paths, deps.extraArgs())).obstacle) === undefined;
  }

  return async (signal) => {
    const store = createLedgerStore(await deps.datastore());
    const seen = await syncEncryptionFile(store, deps, signal);
    if (seen === undefined) return idleMs;
    const { phase, newest, sealKey } = seen.value;
    const id = `${newest.name} ${phase}`;
    const delayMs = phase === "rewrite" ? deps.graceMs : 0;
    // A release without encryption drops this setting when it changes the configuration after a rollback.
    if (phase !== "read") await switchEncryptionOn(store, signal);
    if (current.id !== id) current = { id, notBefore: performance.now() + delayMs, failures: 0 };
    if (phase !== "done") return advance(seen, signal);
    const seal = await deps.seal();
    // The former seal key opens this key in every earlier copy of the datastore.
    if (sealKey !== sealIdOf(seal) && (await mayRotate(store, signal))) {
      await swapKeys(store, seen, [keysWrite(withNewKey(seen.value, seal, deps.now()), seal)], signal);
    }
    return idleMs;
  };
}
