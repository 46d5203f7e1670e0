import { execFileSync } from "node:child_process";
import type { KeyObject } from "node:crypto";
import { basename, dirname, resolve } from "node:path";
import { pathToFileURL } from "node:url";

interface Result {
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;
}

export interface Host extends AsyncDisposable {
  readonly address: string;
  readonly root: string;
  run(...argv: string[]): Promise<Result>;
  tryRun(argv: readonly string[], options?: { stdin?: string; timeoutMs?: number }): Promise<Result>;
  journal(unit: string): Promise<string>;
  powerOff(): Promise<void>;
  cutPower(): Promise<void>;
}

export interface Network extends AsyncDisposable {
  readonly name: string;
}

interface Postgres extends AsyncDisposable {
  readonly folder: string;
  run(url: string, sql: string): Promise<unknown[]>;
}

interface Staged {
  readonly snap: string;
}

export interface NodeOptions {
  readonly name: string;
  readonly staged: Staged;
  readonly network: Network;
  readonly flags: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  readonly binds?: readonly { readonly from: string; readonly to: string }[];
}

interface Answer {
  readonly error: string;
  readonly metadata?: unknown;
}

interface FaultPoints {
  hold(step: number, moment: "in-run"): Promise<void>;
  reached(step: number, moment: "in-run"): Promise<void>;
}

/** The modules that the released commits have in different places. */
const layouts = {
  "41d8484": { postgres: "test/datastore/support/postgres.ts", secrets: "packages/k8sd/src/cluster" },
  e00997b8: { postgres: "packages/datastore/test/proofs/support/postgres.ts", secrets: "packages/k8sd/src/secrets" },
};

const head = execFileSync("git", ["rev-parse", "HEAD"], { encoding: "utf8" });
const [, layout] = Object.entries(layouts).find(([commit]) => head.startsWith(commit)) ?? [];
/** The folder of the running make.mts, which is named after its commit. */
export const out = dirname(process.argv[1] ?? "");
if (layout === undefined || !head.startsWith(basename(out))) {
  throw new Error(
    `cannot make the files: the working directory is not a checkout of ${basename(out)}. See its README.md.`,
  );
}

/**
 * Loads modules of the released commit from its checkout, which is the working directory. Their types are repeated here, so
 * that changes in this tree do not matter.
 */
export const load = async <T,>(path: string): Promise<T> => (await import(pathToFileURL(resolve(path)).href)) as T;

export const { stagedForTests } = await load<{
  stagedForTests(options?: { images: readonly string[] }): Promise<Staged>;
}>("test/stage.ts");
export const { createNode, createNodeNetwork, callDaemon } = await load<{
  createNode(options: NodeOptions): Promise<Host>;
  createNodeNetwork(staged: Staged): Promise<Network>;
  callDaemon(host: Host, method: string, path: string, body?: unknown): Promise<Answer>;
}>("test/node.ts");
export const { createFaultPoints, faultEnvironment } = await load<{
  createFaultPoints(host: Host): FaultPoints;
  readonly faultEnvironment: Readonly<Record<string, string>>;
}>("test/faults/points.ts");
export const { startPostgres, limitedUser } = await load<{
  startPostgres(): Promise<Postgres>;
  readonly limitedUser: string;
}>(layout.postgres);

const { createSealFile } = await load<{ createSealFile(path: string): () => Promise<unknown> }>(
  `${layout.secrets}/seal.ts`,
);
const { readClusterSecrets } = await load<{
  readClusterSecrets(paths: { readonly clusterSecrets: string }, seal: unknown): Promise<Record<string, string>>;
}>(`${layout.secrets}/cluster-secrets.ts`);

/** @param state directory of a control plane's daemon @returns PEM texts by the names of the bootstrap configuration */
export async function openClusterSecrets(state: string): Promise<Record<string, string>> {
  const seal = await createSealFile(`${state}/seal.key`)();
  return readClusterSecrets({ clusterSecrets: `${state}/cluster-secrets.sealed` }, seal);
}

/** Any ASN.1 value. */
type Asn1 = object;
export const { bitString, fromDer, sequence, sequenceParts, time, toDer } = await load<{
  bitString(bytes: Uint8Array): Asn1;
  fromDer(der: Buffer): Asn1;
  sequence(...parts: Asn1[]): Asn1;
  sequenceParts(value: Asn1 | undefined): readonly Asn1[];
  time(date: Date): Asn1;
  toDer(value: Asn1): Buffer;
}>("packages/k8sd/src/pki/asn1.ts");
export const { signWith } = await load<{ signWith(key: KeyObject, data: Buffer): Buffer }>(
  "packages/k8sd/src/pki/keys.ts",
);
