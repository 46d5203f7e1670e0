import { AppError } from "@k8sd/lib/app-error.ts";
import type { KubeObject } from "../../../core/kube/resources.ts";
import { isOurs as isOfFeature } from "../../features/common/ownership.ts";
import type { Placed } from "../content.ts";
import { isFoundation, type ObjectId, titleOf } from "./object-id.ts";

/** Names the add-on that may change and delete an object or a release. */
export const addonLabel = "k8sd.io/addon";
/** With the value "keep", neither Helm nor k8sd deletes the object. */
export const keepAnnotation = "helm.sh/resource-policy";
const adoptAnnotation = "k8sd.io/take-ownership";

export const addonOf = (live: KubeObject): string | undefined => live.metadata?.labels?.[addonLabel];

/** `NAMESPACE/NAME` of the Helm release that has the object. */
export function releaseOf({ metadata }: KubeObject): string | undefined {
  const { "meta.helm.sh/release-name": name, "meta.helm.sh/release-namespace": namespace } =
    metadata?.annotations ?? {};
  return name === undefined ? undefined : `${namespace}/${name}`;
}

/**
 * Decides whether an add-on owns an object that it applies. It only shares a Namespace or CRD that existed before.
 * @throws when the object is somebody else's
 */
export function claimOf(
  { place, object }: Placed,
  id: ObjectId,
  live: KubeObject | undefined,
  addon: { readonly name: string; readonly takesOwnership: boolean },
): "owned" | "shared" {
  if (live === undefined || addonOf(live) === addon.name) return "owned";
  if (isFoundation(id)) return "shared";
  const what = `${place}: ${titleOf(id)}`;
  if (isOfFeature(live)) {
    throw new AppError("conflict", `${what} belongs to k8sd`, {
      remedy: "Configure its feature with 'k8s set', or disable the feature.",
    });
  }
  if (addon.takesOwnership || object.metadata.annotations?.[adoptAnnotation] === "true") return "owned";
  const [other, release] = [addonOf(live), releaseOf(live)];
  const owner = other ? `the add-on ${other}` : release && `the Helm release ${release}`;
  throw new AppError("conflict", `${what} ${owner ? `belongs to ${owner}` : "exists already"}`, {
    remedy: `Rename it, or adopt it with --take-ownership or the annotation ${adoptAnnotation}: "true".`,
  });
}
