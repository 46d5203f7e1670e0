import { toMs } from "@k8sd/lib/duration.ts";
import type { Core } from "../../core/core.ts";
import { answers, answersBytes, type Endpoint, starts } from "../../core/http/endpoint.ts";
import { recordAudit } from "../../core/node-db/record-audit.ts";
import type { OpenCluster } from "./cluster.ts";
import { listVolumes, removeUnclaimed } from "./list-volumes.ts";
import { createMove } from "./move/move.ts";
import type { NodeCalls } from "./node-calls.ts";

export function volumeRoutes(core: Core, open: OpenCluster, { handlers, archive }: NodeCalls): readonly Endpoint[] {
  const move = createMove(core, open);
  const nodes = () => core.members().flatMap(({ name, state }) => (state === "active" ? [name] : []));
  return [
    answers("listVolumes", async ({ signal }) => ({ volumes: await listVolumes(nodes(), await open(), signal) })),
    starts("moveVolumes", (context, { timeout, ...order }) => move(order, toMs(timeout), context)),
    answers("removeVolume", async ({ caller, signal }, request) => {
      const removed = removeUnclaimed(request, await open(), signal);
      recordAudit(core.audit, caller, { action: "remove-volume", details: request }, removed);
      await removed;
      return {};
    }),
    answers("createVolume", ({ signal }, request) => handlers.createVolume(request, signal)),
    answers("maintainVolume", ({ signal }, request) => handlers.maintainVolume(request, signal)),
    answers("inspectVolumes", ({ signal }, request) => handlers.inspectVolumes(request, signal)),
    answers("deleteVolume", ({ signal }, request) => handlers.deleteVolume(request, signal)),
    answers("offerVolume", ({ signal }, request) => handlers.offerVolume(request, signal)),
    answers("volumeJob", ({ signal }, request) => handlers.volumeJob(request, signal)),
    answersBytes("volumeArchive", async ({ id }) => archive(id)),
  ];
}
