import { isAbsolute } from "node:path";
import type { SnapRefreshRequest, SnapRefreshStatusResponse } from "@k8sd/api-types";
import { AppError } from "@k8sd/lib/app-error.ts";
import type { SnapPackage, SnapTarget } from "../../core/host/snap-package.ts";
import { answers, type Endpoint } from "../../core/http/endpoint.ts";
import { always, HttpError } from "../../core/http/errors.ts";

export function snapRoutes(snapPackage: Pick<SnapPackage, "refresh" | "change"> | undefined): readonly Endpoint[] {
  function snap(): NonNullable<typeof snapPackage> {
    if (snapPackage !== undefined) return snapPackage;
    throw new AppError("unavailable", "k8sd was not installed as a snap", {
      remedy: "Update it in the way it was installed.",
      retryable: false,
    });
  }

  const refresh = (target: SnapTarget, signal: AbortSignal): Promise<string> => snap().refresh(target, signal);

  async function status(id: string, signal: AbortSignal): Promise<SnapRefreshStatusResponse> {
    // A refresh of a snap that is up to date has no change.
    if (id === "") return { status: "Done", completed: true, errorMessage: "" };
    const change = await snap().change(id, signal);
    return { status: change.status, completed: change.ready, errorMessage: change.error };
  }

  return [
    answers("snapRefresh", async ({ signal }, request) => ({ changeId: await refresh(targetOf(request), signal) }), {
      failure: always(500, "failed to refresh snap: "),
    }),

    answers("snapRefreshStatus", async ({ signal }, { changeId }) => status(changeId, signal), {
      failure: always(500, "failed to get snap refresh status: "),
    }),
  ];
}

function targetOf({ channel, revision, localPath }: SnapRefreshRequest): SnapTarget {
  const given = [channel, revision, localPath].filter((value) => value !== "");
  const invalid = (reason: string) => new HttpError(400, `invalid refresh options: ${reason}`);
  if (given.length === 0) throw invalid("empty snap refresh target");
  if (given.length > 1) throw invalid("only one of localPath, channel or revision can be specified");
  if (localPath !== "" && !isAbsolute(localPath)) throw invalid("localPath must be an absolute path");
  return localPath === "" ? (channel === "" ? { revision } : { channel }) : { localPath };
}
