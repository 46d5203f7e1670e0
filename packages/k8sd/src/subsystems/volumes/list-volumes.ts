import type { InspectVolumesResponse, ListedVolume, RemoveVolumeRequest } from "@k8sd/api-types";
import { AppError, errorReport } from "@k8sd/lib/app-error.ts";
import { withDeadline } from "@k8sd/lib/wait.ts";
import { persistentVolumes } from "../../core/kube/resources.ts";
import { listAll } from "../features/common/list-all.ts";
import { volumeAnnotations } from "../features/local-storage/names.ts";
import type { Cluster } from "./cluster.ts";
import { findLayout, layoutOf } from "./disk/layout.ts";
import { type LocalVolume, listLocalVolumes } from "./local-volume.ts";

const inspectMs = 15_000;

/** Lists the volumes with the usage that their nodes report now, and the data that no volume refers to. */
export async function listVolumes(
  members: readonly string[],
  cluster: Cluster,
  signal: AbortSignal,
): Promise<ListedVolume[]> {
  const volumes = await listLocalVolumes(cluster.kube, signal);
  const rows = Map.groupBy(volumes.flatMap(rowsOf), ({ node }) => node);
  const referred = await referredHomes(cluster, signal);
  // The copy of a running move has the volume's name.
  const isUnclaimed = (path: string): boolean =>
    !referred.has(path) && !volumes.some(({ name, move }) => move !== undefined && path.includes(name));
  const ofNode = async (node: string): Promise<readonly ListedVolume[]> => {
    const own = rows.get(node) ?? [];
    try {
      if (!cluster.isAlive(node)) throw new AppError("unavailable", `node ${node} is down`);
      const request = { directory: cluster.directory(), paths: own.map(({ path }) => path), measure: true };
      const found = await cluster.ask(node, "inspectVolumes", request, withDeadline(signal, inspectMs));
      const others = found.others.filter(isUnclaimed).map((path) => ({ node, path, state: "unclaimed" as const }));
      return [...own.map((row) => withUsage(row, found)), ...others];
    } catch (error) {
      return own.map((row) => ({ ...row, problem: errorReport(error) }));
    }
  };
  const all = (await Promise.all([...new Set([...members, ...rows.keys()])].map(ofNode))).flat();
  const order = ({ claim = "~", state, node }: ListedVolume): string => `${claim} ${state} ${node}`;
  return all.sort((a, b) => (order(a) < order(b) ? -1 : 1));
}

function rowsOf({ name, claim, node, path, bytes, move, object, formerCopies }: LocalVolume): readonly ListedVolume[] {
  const { annotations = {} } = object.metadata ?? {};
  const state = move ? "moving" : object.status?.phase === "Bound" ? "bound" : "released";
  const problem = annotations[volumeAnnotations.problem] ?? annotations[volumeAnnotations.note];
  return [
    { name, claim, node, path, bytes, state, problem },
    ...formerCopies.map((place) => ({ name, claim, ...place, state: "former-copy" as const })),
  ];
}

function withUsage(row: ListedVolume, { volumes }: InspectVolumesResponse): ListedVolume {
  const { usage, problem = row.problem } = volumes[row.path] ?? {};
  const { type, "used-bytes": used, "used-percent": percent } = usage ?? {};
  return { ...row, type, "used-bytes": used, "used-percent": percent, problem };
}

/** The homes that any PersistentVolume points to, also one that a user has written. */
async function referredHomes({ kube }: Cluster, signal: AbortSignal): Promise<ReadonlySet<string | undefined>> {
  const volumes = await listAll(persistentVolumes, kube, signal);
  return new Set(volumes.map(({ spec }) => findLayout(spec?.local?.path ?? spec?.hostPath?.path ?? "")?.home));
}

/** Deletes data that the list shows as unclaimed. */
export async function removeUnclaimed(
  { node, path }: RemoveVolumeRequest,
  cluster: Cluster,
  signal: AbortSignal,
): Promise<void> {
  const { home } = layoutOf(path);
  const listed = await listVolumes([node], cluster, signal);
  if (!listed.some((row) => row.state === "unclaimed" && row.node === node && row.path === home)) {
    throw new AppError("conflict", `cannot delete ${path}: node ${node} does not report it as unclaimed`, {
      remedy: "See 'k8s volumes'. Delete a volume that has a claim with 'k8s kubectl delete pvc'.",
    });
  }
  await cluster.ask(node, "deleteVolume", { path: home }, signal);
}
