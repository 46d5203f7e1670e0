import { createHash } from "node:crypto";
import type { SecretsStatus } from "@k8sd/api-types";
import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import { createLedger } from "../../core/ledger/ledger.ts";
import type { MemberRecord } from "../../core/ledger/records.ts";
import { createLedgerStore } from "../../core/ledger/store.ts";
import { encryptionConfig } from "../../core/secrets/encryption-file.ts";
import { type EncryptionKeys, encryptionPrefix } from "../../core/secrets/encryption-keys.ts";

/** "stored": the file is on the disk; "loaded": kube-apiserver uses it; "erased": the datastore's files have no plain text either. */
const stages = ["stored", "loaded", "erased"] as const;
export type Stage = (typeof stages)[number];

/** How far a control plane is with one version of kube-apiserver's file. */
export interface Report {
  readonly nodeId: string;
  /** SHA-256 of the file, hex. */
  readonly digest: string;
  readonly stage: Stage;
  /** What keeps it from continuing. */
  readonly reason?: string;
}

/** How far the control planes are in a phase. */
export interface Progress {
  readonly digest: string;
  /** True when the cluster's configuration gives the file to kube-apiserver. */
  readonly isOn: boolean;
  /** The phase ends when all control planes have reached this stage. */
  readonly needed: Stage;
  readonly isComplete: boolean;
  readonly reports: readonly Report[];
  readonly waiting: SecretsStatus["waiting-for"];
}

const reportsPrefix = `${encryptionPrefix}nodes/`;
export const reportKey = (nodeId: string): string => reportsPrefix + nodeId;

export function hasReached(report: Report | undefined, digest: string, stage: Stage): boolean {
  return report?.digest === digest && stages.indexOf(report.stage) >= stages.indexOf(stage);
}

/** Includes nodes that join or leave, because their kube-apiserver may be running. */
export const controlPlanesOf = (members: readonly MemberRecord[]): readonly MemberRecord[] =>
  members.filter(({ role, state }) => role === "control-plane" && state !== "removed");

function neededStage({ phase }: EncryptionKeys, isOn: boolean): Stage {
  if (phase === "erase") return "erased";
  // Even a single kube-apiserver has to load the key first, because a control plane that joins encrypts with it at once.
  return phase === "read" && !isOn ? "stored" : "loaded";
}

export async function readProgress(datastore: Datastore, keys: EncryptionKeys, signal: AbortSignal): Promise<Progress> {
  const ledger = createLedger(datastore);
  const [members, config, stored] = await Promise.all([
    ledger.members(signal),
    ledger.config(signal),
    createLedgerStore(datastore).list<Report>(reportsPrefix, signal),
  ]);
  const digest = createHash("sha256").update(encryptionConfig(keys)).digest("hex");
  const isOn = config?.apiserver["encrypt-secrets"] === true;
  const reports = stored.map(({ value }) => value);
  const nodes = controlPlanesOf(members).map((member) => ({
    member,
    report: reports.find((report) => report.nodeId === member.id && report.digest === digest),
  }));
  const needed = neededStage(keys, isOn);
  const waiting = nodes.flatMap(({ member: { name: node, state }, report }) => {
    if (report?.reason !== undefined) return [{ node, reason: report.reason }];
    if (hasReached(report, digest, needed)) return [];
    if (state !== "active") return [{ node, reason: `it is ${state === "leaving" ? "leaving" : "joining"}` }];
    return [{ node, reason: "its k8sd has not confirmed this step" }];
  });
  const isComplete = nodes.every(({ report }) => hasReached(report, digest, needed));
  return { digest, isOn, needed, isComplete, reports, waiting };
}
