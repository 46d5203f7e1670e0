import { statfs } from "node:fs/promises";
import { join } from "node:path";
import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import { parseVersion } from "@k8sd/lib/version.ts";
import type { Host } from "../../../core/host/host.ts";
import { readProgramVersion } from "../../../core/host/program-versions.ts";
import type { KubeClient } from "../../../core/kube/kube-client.ts";
import { issuedRows, readPair } from "../../../core/node/own-certificates.ts";
import type { LocalNode } from "../../../core/node/record.ts";
import { readFacts } from "../../../core/pki/certificate-facts.ts";
import { shownName } from "../../../core/pki/certificate-table.ts";
import { lifetimeOf } from "../../../core/pki/lifetimes.ts";
import { ignoreInvalid } from "../../../core/pki/unless-invalid.ts";
import { findStepObstacle, type Obstacle } from "./compare-versions.ts";
import { findRemovedApis } from "./find-removed-apis.ts";
import { findStrictBudgets } from "./find-strict-budgets.ts";
import { createArgumentCheck } from "./find-unknown-arguments.ts";
import { findUnreadableObjects } from "./find-unreadable-objects.ts";
import type { InstalledRelease } from "./releases.ts";

export interface ReleaseCheckDeps extends Pick<Host, "run"> {
  /** This node's API server; absent on a worker and without Kubernetes. */
  readonly kube?: (() => Promise<KubeClient>) | undefined;
  /** The datastore of that API server. */
  readonly datastore?: (() => Promise<Datastore>) | undefined;
  readonly now: () => number;
  /** Differs only in tests. */
  readonly freeBytes?: (path: string) => Promise<number>;
}

/** kubelet evicts Pods when less is free, and new images need some of it. */
const neededBytes = 1024 ** 3;
const dayMs = 86_400_000;
const clusterCheckMs = 60_000;
/** Earlier ones keep wrong data about members, with which 3.6 does not start: voters are learners, removed members are back. */
const safeEtcd = { major: 3, minor: 5, patch: 26 };

/** Finds what keeps a waiting release from working on a node. Nothing is changed. */
export function createReleaseCheck(deps: ReleaseCheckDeps) {
  const { run, kube, datastore, now, freeBytes = readFreeBytes } = deps;
  const findUnknownArguments = createArgumentCheck(deps);
  const removedApis = kube === undefined ? undefined : findRemovedApis(kube);

  const strictBudgets = kube === undefined ? undefined : findStrictBudgets(kube);
  const unreadableObjects = datastore === undefined ? undefined : findUnreadableObjects(datastore);

  async function checkEtcd({ spec }: LocalNode, { folder }: InstalledRelease, signal: AbortSignal) {
    if (spec.datastore.engine !== "etcd") return [];
    const [before, after] = await Promise.all(
      [spec.paths.bin, join(folder, "bin")].map((bin) => readProgramVersion(join(bin, "etcd"), { run }, signal)),
    );
    return findEtcdObstacle(before, after);
  }

  async function checkDisk({ spec }: LocalNode): Promise<readonly Obstacle[]> {
    const free = await freeBytes(spec.paths.snapCommon);
    if (free >= neededBytes) return [];
    const reason = `${spec.paths.snapCommon} has ${Math.floor(free / 1024 ** 2)} MiB of free disk space, 1024 MiB are needed`;
    return [{ reason, remedy: "Free disk space there." }];
  }

  /** k8sd renews certificates long before, so these wait for a person. */
  async function checkCertificates(node: LocalNode): Promise<readonly Obstacle[]> {
    const found = issuedRows(node).map(async (row): Promise<readonly Obstacle[]> => {
      const pair = await readPair(node, row).catch(ignoreInvalid);
      if (pair === undefined) return [];
      const facts = readFacts(pair.certificate, row.name);
      const end = facts.notAfter.getTime();
      if (end - now() >= Math.min(dayMs, lifetimeOf(facts) / 10)) return [];
      const reason = `the certificate ${shownName(row)} ends at ${facts.notAfter.toISOString()}`;
      return [{ reason, remedy: "See 'k8s status' there, and renew it first." }];
    });
    return (await Promise.all(found)).flat();
  }

  /** These checks read much of the cluster, and nodes report every few seconds. */
  let last: { readonly folder: string; readonly until: number; readonly found: readonly Obstacle[] } | undefined;
  async function checkCluster({ spec }: LocalNode, { folder, kubernetes }: InstalledRelease, signal: AbortSignal) {
    if (last?.folder === folder && performance.now() < last.until) return last.found;
    const found = await Promise.all([
      strictBudgets?.(kubernetes, signal) ?? [],
      unreadableObjects?.([spec.paths.bin, join(folder, "bin")], signal) ?? [],
    ]);
    last = { folder, until: performance.now() + clusterCheckMs, found: found.flat() };
    return last.found;
  }

  return async (node: LocalNode, release: InstalledRelease, signal: AbortSignal): Promise<readonly Obstacle[]> => {
    const found = await Promise.all([
      findUnknownArguments(node, release, signal),
      checkEtcd(node, release, signal),
      checkDisk(node),
      checkCertificates(node),
      removedApis?.(release.kubernetes, signal) ?? [],
      checkCluster(node, release, signal),
    ]);
    return found.flat();
  };
}

/** Says why etcd cannot go from one version directly to another, if so. */
export function findEtcdObstacle(before: string | undefined, after: string | undefined): readonly Obstacle[] {
  const [from, to] = [parseVersion(before), parseVersion(after)];
  const isUnsafe =
    from?.minor === safeEtcd.minor && from.patch < safeEtcd.patch && to !== undefined && to.minor > from.minor;
  const safe = Object.values(safeEtcd).join(".");
  const obstacle = isUnsafe
    ? {
        reason: `the datastore has etcd ${before}, whose data about its members ${after} may not accept`,
        remedy: `Upgrade to a release with etcd ${safe} or a later 3.5 first.`,
      }
    : findStepObstacle({ owner: "the datastore", program: "etcd" }, [before, after]);
  return obstacle === undefined ? [] : [obstacle];
}

async function readFreeBytes(path: string): Promise<number> {
  const { bavail, bsize } = await statfs(path);
  return bavail * bsize;
}
