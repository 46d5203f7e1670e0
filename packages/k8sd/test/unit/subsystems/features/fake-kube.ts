import { AppError } from "@k8sd/lib/app-error.ts";
import type { KubeClient } from "../../../../src/core/kube/kube-client.ts";
import type { KubeObject } from "../../../../src/core/kube/resources.ts";

/** Answers `get` and `list` from objects by `plural/name`; everything else is not found. */
export function fakeKube(objects: Readonly<Record<string, object>>): Pick<KubeClient, "get" | "list"> {
  return {
    get: async <T extends KubeObject>({ plural }: { plural: string }, { name }: { name: string }) => {
      const found = objects[`${plural}/${name}`];
      if (found === undefined) throw new AppError("not-found", `cannot read ${plural}/${name}: not found`);
      return found as T;
    },
    list: async <T extends KubeObject>({ plural }: { plural: string }) => ({
      items: Object.entries(objects).flatMap(([key, object]) => (key.startsWith(`${plural}/`) ? [object as T] : [])),
      resourceVersion: "1",
    }),
  };
}
