import { toMs } from "@k8sd/lib/duration.ts";
import { answers, answersFile, type Endpoint, starts } from "../../core/http/endpoint.ts";
import type { ImagesApi } from "./api.ts";

export function imageRoutes(api: ImagesApi): readonly Endpoint[] {
  return [
    answers("listImages", ({ signal }) => api.list(signal)),
    starts("importImages", ({ requestId }, { path, name, timeout }) =>
      api.import({ path, name, timeoutMs: toMs(timeout) }, { requestId }),
    ),
    answers("removeImages", async ({ id, signal }) => {
      await api.remove(id, signal);
      return {};
    }),
    answersFile("imageArchive", ({ id }) => api.file(id)),
    answers("reportImages", ({ caller, signal }, report) => api.report(report, caller, signal)),
  ];
}
