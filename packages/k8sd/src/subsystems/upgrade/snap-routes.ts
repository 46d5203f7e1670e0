import { isAbsolute } from "node:path";
import type { SnapRefreshRequest } from "@k8sd/api-types";
import type { SnapTarget } from "../../core/host/snap-package.ts";
import { answers } from "../../core/http/endpoint.ts";
import { always, HttpError } from "../../core/http/errors.ts";

export const snap = [
  answers(
    "snapRefresh",
    async ({ domain, signal }, request) => ({ changeId: await domain.snap.refresh(targetOf(request), signal) }),
    { failure: always(500, "failed to refresh snap: ") },
  ),

  answers("snapRefreshStatus", async ({ domain, signal }, { changeId }) => domain.snap.status(changeId, signal), {
    failure: always(500, "failed to get snap refresh status: "),
  }),
];

function targetOf({ channel, revision, localPath }: SnapRefreshRequest): SnapTarget {
  const given = [channel, revision, localPath].filter((value) => value !== "");
  const invalid = (reason: string) => new HttpError(400, `invalid refresh options: ${reason}`);
  if (given.length === 0) throw invalid("empty snap refresh target");
  if (given.length > 1) throw invalid("only one of localPath, channel or revision can be specified");
  if (localPath !== "" && !isAbsolute(localPath)) throw invalid("localPath must be an absolute path");
  return localPath === "" ? (channel === "" ? { revision } : { channel }) : { localPath };
}
