import { join } from "node:path";
import { createEtcdClient } from "@k8sd/datastore/client/client.ts";
import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import { createExclusive } from "@k8sd/lib/exclusive.ts";
import { startEngine, temporaryFolder } from "../../../../../../datastore/test/support/engine-process.ts";
import { emptyClusterConfig } from "../../../../../src/core/config/types.ts";
import { createLedger, type Ledger } from "../../../../../src/core/ledger/ledger.ts";
import type { Claim } from "../../../../../src/core/ledger/records.ts";
import type { Contact } from "../../../../../src/core/mesh/contact.ts";
import { type Audit, createAudit } from "../../../../../src/core/node-db/audit.ts";
import { openNodeDb } from "../../../../../src/core/node-db/node-db.ts";
import { createSeal } from "../../../../../src/core/secrets/seal.ts";
import { type Admission, createAdmission } from "../../../../../src/subsystems/membership/tokens/admit-node.ts";
import {
  createJoinTokens,
  type JoinTokens,
  type TokenOrder,
} from "../../../../../src/subsystems/membership/tokens/issue-join-token.ts";
import { type Swept, sweepTokens } from "../../../../../src/subsystems/membership/tokens/sweep.ts";
import { createThrottle, defaultThrottle } from "../../../../../src/subsystems/membership/tokens/throttle.ts";

export const signal = () => AbortSignal.timeout(240_000);
export const holdMs = 60_000;
export const root = { actor: "root", source: "unix" };
export const start = Date.parse("2026-08-21T10:00:00Z");

/** A control plane with its own node database. All control planes share the datastore. */
export interface ControlPlane {
  readonly datastore: Datastore;
  readonly ledger: Ledger;
  readonly tokens: JoinTokens;
  readonly admission: Admission;
  readonly audit: Audit;
  sweep(): Promise<Swept>;
}

export interface TestCluster extends AsyncDisposable {
  readonly controlPlane: (o?: { sealKey?: Uint8Array }) => ControlPlane;
  /** Advances the clock of all control planes. */
  pass(milliseconds: number): void;
  now(): number;
  /** What the mesh knows of members, by ID; "unknown" for all others. */
  readonly contacts: Map<string, Contact>;
  /** Kills the datastore and starts it again. */
  crash(): Promise<void>;
}

/** A cluster with a real datastore. */
export async function createTestCluster(podCidr = "10.1.0.0/16"): Promise<TestCluster> {
  const cleanup = new AsyncDisposableStack();
  const folder = cleanup.use(await temporaryFolder());
  const run = (port: string) =>
    startEngine(["--data-dir", join(folder.path, "data"), "--listen-client-urls", `http://127.0.0.1:${port}`]);
  let engine = await run("0");
  cleanup.defer(() => engine[Symbol.asyncDispose]());
  let now = start;
  const contacts = new Map<string, Contact>();
  const contact = (id: string) => contacts.get(id) ?? "unknown";
  const key = new Uint8Array(32).fill(7);

  const controlPlane = ({ sealKey = key }: { sealKey?: Uint8Array } = {}): ControlPlane => {
    const datastore = cleanup.use(createEtcdClient({ endpoints: [engine.endpoint] }));
    const db = openNodeDb(":memory:");
    cleanup.defer(() => void db.close());
    const clock = () => now;
    const audit = createAudit(db, clock);
    const throttle = createThrottle(defaultThrottle, clock);
    const tokens = createJoinTokens({ datastore, seal: createSeal(sealKey), audit, throttle, now: clock });
    const turns = createExclusive();
    return {
      datastore,
      ledger: createLedger(datastore),
      tokens,
      admission: createAdmission({ holdMs }, { datastore, tokens, turns, audit, contact, now: clock }),
      audit,
      sweep: () => sweepTokens({ datastore, audit, now: clock }, signal()),
    };
  };

  const founder = {
    id: "founder",
    name: "n1",
    addresses: ["10.0.0.1"],
    k8sdAddress: "10.0.0.1:6400",
    role: "control-plane",
  } as const;
  const network = { "pod-cidr": podCidr, enabled: true };
  await controlPlane().ledger.found(
    {
      cluster: { id: "cluster", epoch: 1, createdAt: start },
      member: founder,
      config: { ...emptyClusterConfig(), network },
    },
    signal(),
  );
  return {
    controlPlane,
    now: () => now,
    contacts,
    pass: (milliseconds) => {
      now += milliseconds;
    },
    crash: async () => {
      const { port } = new URL(engine.endpoint);
      await engine.kill("SIGKILL");
      engine = await run(port);
    },
    [Symbol.asyncDispose]: () => cleanup.disposeAsync(),
  };
}

export function anOrder(change: Partial<TokenOrder> = {}): TokenOrder {
  return { role: "worker", name: "", ttlMs: 0, uses: 1, cidrs: [], ...change };
}

export function aClaim(secret: string, name: string, change: Partial<Claim> = {}): Claim {
  return {
    secret,
    nodeId: `id-of-${name}`,
    name,
    role: "worker",
    publicKeyFingerprint: `key-of-${name}`,
    addresses: ["10.0.0.9"],
    k8sdAddress: "10.0.0.9:6400",
    versions: { k8sd: "1" },
    source: "10.0.0.9",
    ...change,
  };
}
