import { toMs } from "@k8sd/lib/duration.ts";
import { answers, answersFile, starts } from "../../core/http/endpoint.ts";

export const images = [
  answers("listImages", ({ domain, signal }) => domain.images.list(signal)),
  starts("importImages", ({ domain, requestId }, { path, timeout }) =>
    domain.images.import({ path, timeoutMs: toMs(timeout) }, { requestId }),
  ),
  answers("removeImages", async ({ domain, id, signal }) => {
    await domain.images.remove(id, signal);
    return {};
  }),
  answersFile("imageArchive", ({ domain, id }) => domain.images.file(id)),
  answers("reportImages", ({ domain, caller, signal }, report) => domain.images.report(report, caller, signal)),
];
