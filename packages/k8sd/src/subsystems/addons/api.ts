import type {
  AddonSource,
  AddonStatus,
  ApplyAddonResponse,
  PreviewAddonResponse,
  RemoveAddonRequest,
} from "@k8sd/api-types";
import { AppError } from "@k8sd/lib/app-error.ts";
import { exists } from "@k8sd/lib/read-file.ts";
import { withDeadline } from "@k8sd/lib/wait.ts";
import { hasContent } from "../../core/config/addons.ts";
import type { Core } from "../../core/core.ts";
import type { Helm } from "./charts/helm.ts";
import { invalidAt } from "./content.ts";
import { dependentsOf } from "./dependencies.ts";
import { describeAddon, describeAddons, describeReached } from "./describe-addons.ts";
import { listEntries } from "./folder/entries.ts";
import type { FolderFindings } from "./folder/watch-folder.ts";
import { findTargets, tryTarget } from "./objects/apply-objects.ts";
import { type Cluster, openCluster } from "./objects/cluster.ts";
import { previewAddon } from "./preview.ts";
import { type AddonRecords, type Addons, isRemoving, pack, type Wanted } from "./records.ts";
import { type Loaded, loadAddon } from "./source/load-addon.ts";

export interface ApiDeps extends Pick<Core, "self" | "kube" | "paths" | "members" | "link"> {
  readonly records: () => Promise<AddonRecords>;
  readonly helm: Helm;
  readonly findings: FolderFindings;
}

export type AddonsApi = ReturnType<typeof createAddonsApi>;

/** Short, because the status must also be available while the datastore hangs. */
const statusMs = 1_500;

export function createAddonsApi(deps: ApiDeps) {
  const { helm, paths, records } = deps;

  async function cluster(signal: AbortSignal): Promise<Cluster> {
    const kube = deps.kube();
    if (kube === undefined) throw new AppError("conflict", "cannot use add-ons: this node runs without Kubernetes");
    return openCluster(await kube, signal);
  }

  async function list(signal: AbortSignal): Promise<AddonStatus[]> {
    if (deps.self().spec.role !== "worker") {
      return describeAddons((await (await records()).summary(signal)).addons, deps.findings, paths.addons);
    }
    const link = await deps.link();
    if (link === undefined) throw new AppError("unavailable", "cannot list the add-ons: no control plane is known");
    return (await link.ask("listAddons", undefined, signal)).addons;
  }

  /** A command must not change what a folder would change back. */
  async function refuseInFolder(name: string, addons: Addons): Promise<void> {
    const self = deps.self();
    const isHere = (await exists(paths.addons)) && (await listEntries(paths.addons)).has(name);
    const wanted = addons.get(name)?.wanted;
    if (wanted !== undefined && (wanted.folder === undefined || isRemoving(wanted))) return;
    const other = deps
      .members()
      .find(({ id, state }) => id !== self.nodeId && state === "active" && wanted?.folder?.nodes.includes(id));
    if (!isHere && other === undefined) return;
    const where = `${paths.addons} on ${isHere ? self.spec.name : other?.name}`;
    throw new AppError("conflict", `cannot change the add-on ${name}: it comes from ${where}`, {
      remedy: "Edit or delete its files there.",
    });
  }

  async function load(source: AddonSource, signal: AbortSignal): Promise<Loaded> {
    const { addons } = await (await records()).summary(signal);
    await refuseInFolder(source.name, addons);
    const loaded = await loadAddon(source, helm, signal);
    const missing = loaded.content.dependsOn.find((name) => !addons.has(name));
    if (missing === undefined) return loaded;
    throw invalidAt("depends-on", `no add-on is named ${missing}`, "Apply that add-on first.");
  }

  function stored(source: AddonSource, addons: Addons): Wanted {
    const [option] = Object.keys(source).filter((key) => key !== "name");
    if (option === undefined) return wantedOf(source.name, addons);
    throw invalidAt(option, "it has no effect without the add-on's content", "Name the file, directory or chart too.");
  }

  return {
    list,

    /** @returns undefined without add-ons, and when they cannot be read now */
    async forStatus(signal: AbortSignal): Promise<AddonStatus[] | undefined> {
      if (!deps.self().kubernetes) return undefined;
      const found = await list(withDeadline(signal, statusMs)).catch(() => []);
      return found.length === 0 ? undefined : found;
    },

    /** Also finds an add-on whose removal has just ended. */
    async get(name: string, signal: AbortSignal): Promise<AddonStatus> {
      const { addons, removed } = await (await records()).summary(signal);
      const gone = removed.find((each) => each.name === name);
      if (gone !== undefined) return describeReached(gone, "");
      return describeAddon({ wanted: wantedOf(name, addons), reached: addons.get(name)?.reached });
    },

    /** Stores an add-on, which the controller then deploys. Without content, the stored one is deployed again. */
    async apply(source: AddonSource, signal: AbortSignal): Promise<ApplyAddonResponse> {
      const { name } = source;
      const access = await cluster(signal);
      const store = await records();
      if (!hasContent(source)) {
        const { id } = await store.change(signal, ({ addons, order }) => order(stored(source, addons), "repair"));
        return { id, warnings: [] };
      }
      const { content, warnings, source: from } = await load(source, signal);
      const packed = await pack(name, content);
      for (const target of await findTargets(name, content, content.objects, access)) {
        await tryTarget(name, content, target, access);
      }
      const { id } = await store.change(signal, async ({ addons, put }) => {
        await refuseInFolder(name, addons);
        return put({ name, source: from }, packed);
      });
      return { id, warnings: [...warnings] };
    },

    async preview(source: AddonSource, signal: AbortSignal): Promise<PreviewAddonResponse> {
      const access = await cluster(signal);
      const store = await records();
      const { content, warnings } = hasContent(source)
        ? await loadAddon(source, helm, signal)
        : { content: await store.content(stored(source, (await store.summary(signal)).addons), signal), warnings: [] };
      await pack(source.name, content);
      const changes = await previewAddon(
        source.name,
        content,
        await store.inventory(source.name, signal),
        helm,
        access,
      );
      return { changes: [...changes], warnings: [...warnings] };
    },

    async remove({ name, force }: RemoveAddonRequest, signal: AbortSignal): Promise<{ id: string }> {
      const { id } = await (await records()).change(signal, async ({ addons, order }) => {
        await refuseInFolder(name, addons);
        const wanted = wantedOf(name, addons);
        const dependents = dependentsOf(name, addons).filter((each) => !isRemoving(each));
        if (dependents.length === 0) return order(wanted, force ? "force-remove" : "remove");
        const names = dependents.map((each) => each.name).join(", ");
        throw new AppError("conflict", `cannot remove the add-on ${name}: it is a dependency of ${names}`, {
          remedy: "Remove those first.",
        });
      });
      return { id };
    },
  };
}

function wantedOf(name: string, addons: Addons): Wanted {
  const found = addons.get(name);
  if (found !== undefined) return found.wanted;
  throw new AppError("not-found", `no add-on is named ${JSON.stringify(name)}`, { remedy: "See 'k8s addon list'." });
}
