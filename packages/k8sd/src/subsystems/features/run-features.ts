import { randomUUID } from "node:crypto";
import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import { errorReport } from "@k8sd/lib/app-error.ts";
import { withDeadline } from "@k8sd/lib/wait.ts";
import type { Logger } from "pino";
import { type ImageDigests, readImageDigests, withDigests } from "../../core/components/image-digests.ts";
import { applyDefaults } from "../../core/config/defaults.ts";
import { withDnsAddress } from "../../core/config/dns-address.ts";
import type { ResolvedClusterConfig } from "../../core/config/types.ts";
import type { KubeClient } from "../../core/kube/kube-client.ts";
import type { Manifest } from "../../core/kube/resources.ts";
import { createLedger } from "../../core/ledger/ledger.ts";
import { isTaken, withClusterLock } from "../../core/ledger/lock.ts";
import type { KnownConfig } from "../../core/node/cluster-config.ts";
import { type Controller, runController } from "../../core/operations/controller.ts";
import { allFeatures, retiredFeatures } from "./all-features.ts";
import { applyFeature, readTypes } from "./apply-feature.ts";
import { marked } from "./common/compare-object.ts";
import type { Feature, Observation } from "./common/feature.ts";
import { createFeatureRecords, type FeatureRecords } from "./common/records.ts";
import { readCrdOwners } from "./crd-owners.ts";
import { readFacts } from "./read-facts.ts";
import { recordState } from "./record-state.ts";
import { createObjectWatcher } from "./watch-objects.ts";

export interface FeaturesDeps {
  readonly config: Pick<KnownConfig, "current" | "onChange">;
  readonly datastore: () => Promise<Datastore>;
  readonly kube: () => Promise<KubeClient>;
  /** Directory with the features' type definitions, and the digests of their images. */
  readonly manifests: string;
  readonly log: Logger;
  readonly now: () => number;
  /** False while another control plane has to keep the features, during an upgrade. */
  readonly isTurn: (signal: AbortSignal) => Promise<boolean>;
  /** True when no other control plane could take over. */
  readonly isAlone: () => boolean;
  /** These differ only in tests. */
  readonly features?: readonly Feature[];
  readonly retired?: readonly string[];
}

/** Another control plane takes over within this time and that of the lock. */
const takeOverMs = 5_000;
/** Longer than a restart of the API server. */
const awayMs = 30_000;
/** While the API server starts. */
const unreadyMs = 500;
/** An object that was changed or deleted by hand is restored within this time. */
const calmMs = 30_000;
/** For a feature whose objects are gone. A change of the configuration ends this pause. */
const disabledMs = 3_600_000;
/** While a feature starts, the interval grows between these. */
const [firstMs, lastMs] = [500, 15_000];
const observeMs = 10_000;

/**
 * Keeps the features as the configuration says, from one control plane at a time. Each feature has a loop of its own, so that one
 * that fails does not hold up the others.
 */
export function runFeatures(deps: FeaturesDeps): Controller {
  const features = deps.features ?? allFeatures;
  const run = async (held: AbortSignal): Promise<void> => {
    deps.log.info("Keeping the features from this node");
    const yielded = new AbortController();
    const loops = [
      ...features.map((feature) => keepFeature(feature, deps)),
      removeRetired(deps),
      watchTurn(deps, () => yielded.abort()),
    ];
    const signal = AbortSignal.any([held, yielded.signal]);
    await Promise.all(loops.map((loop) => runController(loop, deps.log, signal)));
  };
  return {
    name: "run-features",
    reconcile: async (signal) => {
      if (!(await isReady(await deps.kube(), signal))) return unreadyMs;
      if (!(await deps.isTurn(signal))) return takeOverMs;
      // With the caller's signal, the lock would expire instead of being released when k8sd stops.
      const lock = { name: "run-features", signal: new AbortController().signal, waitMs: 0 };
      try {
        await withClusterLock(await deps.datastore(), lock, (held) => run(AbortSignal.any([signal, held])));
      } catch (error) {
        if (!isTaken(error)) throw error;
      }
      return takeOverMs;
    },
  };
}

/** Lets another control plane continue during an upgrade, and when the API server of this one does not return. */
function watchTurn(
  { kube, isTurn, isAlone }: Pick<FeaturesDeps, "kube" | "isTurn" | "isAlone">,
  yieldLock: () => void,
): Controller {
  let readyAt = performance.now();
  return {
    name: "turn for features",
    reconcile: async (signal) => {
      if (!isAlone() && !(await isTurn(signal))) yieldLock();
      if (isAlone() || (await isReady(await kube(), signal))) readyAt = performance.now();
      else if (performance.now() - readyAt > awayMs) yieldLock();
      return takeOverMs;
    },
  };
}

function keepFeature(feature: Feature, deps: FeaturesDeps): Controller {
  let seen: unknown;
  let pauseMs = calmMs;
  let isEnabled = true;
  const types = new Map<string, readonly Manifest[]>();
  let digests: ImageDigests | undefined;
  const compared = new Set<string>();
  let comparedVersion: string | undefined;
  const changes = createObjectWatcher(deps.kube);

  async function typesFor(config: ResolvedClusterConfig): Promise<readonly Manifest[]> {
    const files = feature.typeDefinitions?.(config) ?? [];
    for (const file of files.filter((each) => !types.has(each))) {
      types.set(file, (await readTypes(deps.manifests, [file])).map(markedFor(feature)));
    }
    return files.flatMap((file) => types.get(file) ?? []);
  }

  /** @returns the other tools whose CRDs the feature uses */
  async function followCrds(crds: readonly Manifest[], kube: KubeClient, signal: AbortSignal) {
    const { version, others } = await readCrdOwners(feature.name, crds, kube, signal);
    if (version !== comparedVersion) {
      compared.clear();
      if (others.length > 0) deps.log.info({ feature: feature.name, owners: others }, "Leaving CRDs to other tools");
    }
    comparedVersion = version;
    return others;
  }

  /** @returns true when there is nothing to wait for */
  async function keep(records: FeatureRecords, signal: AbortSignal): Promise<boolean> {
    // Reads the ledger, because this node's copy may be older than what another control plane has applied.
    const stored = await createLedger(await deps.datastore()).config(signal);
    const kube = await deps.kube();
    if (stored === undefined || !(await isReady(kube, signal))) return false;
    const config = withDnsAddress(applyDefaults(stored));
    isEnabled = feature.enabled(config);
    if (!isEnabled) {
      compared.clear();
      changes.follow([]);
      const gone = await applyFeature(feature.name, [], { kube, records, compared }, signal);
      await recordState(feature, undefined, { ...deps, records }, signal);
      return gone;
    }
    const facts = { config, ...(await readFacts(kube, signal)), ...(await feature.read?.(config, kube, signal)) };
    changes.follow(feature.watches?.(facts) ?? []);
    const crds = await typesFor(config);
    digests ??= await readImageDigests(deps.manifests);
    const wanted = [...crds, ...pinned(feature.objects(facts), digests).map(markedFor(feature))];
    const others = await followCrds(crds, kube, signal);
    if (others.length > 0) await feature.refuseCrds?.(kube, signal);
    await feature.refuse?.(kube, signal);
    const gone = await applyFeature(feature.name, wanted, { kube, records, compared }, signal);
    await feature.adjust?.(facts, kube, signal);
    const observation = await feature.observe(facts, kube, withDeadline(signal, observeMs));
    if (feature.name === "dns" && observation.working && !stored.kubelet["cluster-dns"]) {
      // After an upgrade. Until now, Pods used the name servers of their machines.
      await createLedger(await deps.datastore()).changeConfig({ id: randomUUID(), next: withDnsAddress }, signal);
    }
    await recordState(feature, withCrdOwners(observation, others), { ...deps, records }, signal);
    return gone && observation.working;
  }

  return {
    name: `feature ${feature.name}`,
    triggers: [deps.config.onChange, changes.trigger],
    reconcile: async (signal) => {
      const known = deps.config.current();
      const records = createFeatureRecords(await deps.datastore());
      const done = await keep(records, signal).catch(async (error: unknown) => {
        signal.throwIfAborted();
        compared.clear();
        // The API server went away meanwhile, which tells nothing of the feature.
        if (!(await isReady(await deps.kube(), signal))) return false;
        const observation = { working: false, reason: errorReport(error) } as const;
        await recordState(feature, observation, { ...deps, records }, signal);
        throw error;
      });
      const isNew = known !== seen || pauseMs === calmMs;
      pauseMs = done ? calmMs : isNew ? firstMs : Math.min(pauseMs * 1.5, lastMs);
      seen = known;
      return done && !isEnabled ? disabledMs : pauseMs;
    },
  };
}

function withCrdOwners(observation: Observation, others: readonly string[]): Observation {
  if (others.length === 0) return observation;
  const note = `uses the CRDs of ${others.join(", ")}, which k8sd does not update or delete`;
  return observation.working
    ? { ...observation, message: `${observation.message}; ${note}` }
    : { ...observation, reason: `${observation.reason} (${note})` };
}

function removeRetired({ retired = retiredFeatures, ...deps }: FeaturesDeps): Controller {
  return {
    name: "retired features",
    reconcile: async (signal) => {
      const records = createFeatureRecords(await deps.datastore());
      const kube = await deps.kube();
      for (const feature of retired) await applyFeature(feature, [], { kube, records, compared: new Set() }, signal);
      return disabledMs;
    },
  };
}

/** Also replaces the images in templates that a ConfigMap holds as text. */
const pinned = (objects: readonly Manifest[], digests: ImageDigests): readonly Manifest[] =>
  JSON.parse(JSON.stringify(objects), (_key, value: unknown) =>
    typeof value === "string" ? withDigests(value, digests) : value,
  ) as Manifest[];

const markedFor =
  ({ name }: Feature) =>
  (manifest: Manifest): Manifest =>
    marked(manifest, name);

async function isReady(kube: KubeClient, signal: AbortSignal): Promise<boolean> {
  return kube.raw("/readyz", { signal }).then(
    () => true,
    () => false,
  );
}
