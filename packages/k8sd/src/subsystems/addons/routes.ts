import { answers, type Caller, type Endpoint } from "../../core/http/endpoint.ts";
import type { Audit } from "../../core/node-db/audit.ts";
import { recordAudit } from "../../core/node-db/record-audit.ts";
import type { AddonsApi } from "./api.ts";

export function addonRoutes(api: AddonsApi, audit: Pick<Audit, "record">): readonly Endpoint[] {
  function audited<T>(action: string, name: string, caller: Caller, result: Promise<T>): Promise<T> {
    recordAudit(audit, caller, { action, details: { name } }, result);
    return result;
  }
  return [
    answers("listAddons", async ({ signal }) => ({ addons: await api.list(signal) })),
    answers("getAddon", ({ id, signal }) => api.get(id, signal)),
    answers("applyAddon", ({ caller, signal }, source) =>
      audited("apply-addon", source.name, caller, api.apply(source, signal)),
    ),
    answers("previewAddon", ({ signal }, source) => api.preview(source, signal)),
    answers("removeAddon", ({ caller, signal }, request) =>
      audited("remove-addon", request.name, caller, api.remove(request, signal)),
    ),
  ];
}
