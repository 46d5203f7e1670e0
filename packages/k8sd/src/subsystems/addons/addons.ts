import { rm } from "node:fs/promises";
import type { Core } from "../../core/core.ts";
import type { Subsystem } from "../../core/subsystem.ts";
import { type AddonsApi, createAddonsApi } from "./api.ts";
import { createHelm } from "./charts/helm.ts";
import { type FolderFindings, watchFolder } from "./folder/watch-folder.ts";
import { keepAddons } from "./keep-addons.ts";
import { createAddonRecords } from "./records.ts";
import { addonRoutes } from "./routes.ts";

/** The users' manifests and Helm charts, stored in the datastore and deployed by one control plane. */
export function createAddons(core: Core): Subsystem & { readonly api: AddonsApi } {
  const { paths, log, now, seal, members } = core;
  const helm = createHelm(core.host);
  const findings: FolderFindings = new Map();
  const records = async () => createAddonRecords(await core.connections().datastore(), core);
  const { self, kube, link } = core;
  const api = createAddonsApi({ self, kube, link, paths, members, records, helm, findings });
  return {
    api,
    routes: addonRoutes(api, core.audit),
    // A killed daemon leaves values there.
    prepare: () => rm(paths.helmWork, { recursive: true, force: true }),
    memberControllers: (member) => {
      if (!member.hasApiServer) return [];
      const { nodeId: id, clusterId, spec } = member.node;
      const isMember = (other: string) => members().some((each) => each.id === other && each.state !== "removed");
      return [
        member.afterApiServer(keepAddons({ datastore: member.datastore, kube: member.kube, helm, seal, log, now })),
        watchFolder({ paths, node: { id, name: spec.name, clusterId }, isMember, records, helm, findings, log, now }),
      ];
    },
  };
}
