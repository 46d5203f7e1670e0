import type { FeatureName } from "@k8sd/api-types";
import { failing } from "../terminal/cli-error.ts";
import { confirm } from "../terminal/confirm-plan.ts";
import type { CliDeps } from "../terminal/deps.ts";
import type { DaemonSession } from "./daemon-session.ts";

/** Lists the objects that `k8s disable --purge` deletes, and asks. @returns a function that deletes them */
export async function planPurge(
  { client, signal }: DaemonSession,
  { features, asks }: { readonly features: FeatureName[]; readonly asks: boolean },
  deps: CliDeps,
): Promise<(session: DaemonSession) => Promise<void>> {
  const { objects } = await client
    .call("planPurge", { body: { features }, signal })
    .catch(failing("Cannot list the objects to delete, so nothing was changed."));
  if (objects.length === 0) return async () => {};
  const lines = objects.map(({ kind, namespace, name }) => `  ${kind} ${namespace ? `${namespace}/` : ""}${name}\n`);
  deps.printError(`--purge deletes these objects:\n${lines.join("")}`);
  if (asks) await confirm(deps);
  return async ({ follow }) => {
    await follow("purgeFeatures", { features, uids: objects.map(({ uid }) => uid) }).catch(
      failing("Cannot delete all objects. Run this command again."),
    );
  };
}
