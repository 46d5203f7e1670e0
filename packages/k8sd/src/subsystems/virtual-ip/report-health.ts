import { writeFile } from "node:fs/promises";
import { errorText } from "@k8sd/lib/app-error.ts";
import { exists, readTextOrEmpty } from "@k8sd/lib/read-file.ts";
import { orAborted, withDeadline } from "@k8sd/lib/wait.ts";
import { writeFileAtomic } from "@k8sd/lib/write-file.ts";
import { health } from "../../core/components/keepalived.ts";
import type { Core } from "../../core/core.ts";
import type { Controller } from "../../core/operations/controller.ts";

/** With the two seconds of an election, these keep a move below five seconds. The election also outlasts a single failure. */
const periodMs = 500;
const answerMs = 2_000;

/**
 * Tells keepalived whether this node's API server is ready. A node enters the election only when it has been ready since its boot, because
 * the cluster may have removed it or recovered without it meanwhile.
 * @param probe rejects while the API server is not ready
 */
export function reportHealth(
  { paths, log }: Pick<Core, "paths" | "log">,
  probe: (signal: AbortSignal) => Promise<unknown>,
): Controller {
  const files = paths.keepalived;
  return {
    name: "report-health",
    reconcile: async (signal) => {
      if (!(await exists(files.config))) return periodMs;
      const deadline = withDeadline(signal, answerMs);
      const failure = await orAborted(probe(deadline), deadline).then(() => undefined, errorText);
      signal.throwIfAborted();
      await writeFile(files.heartbeat, "");
      const wasHealthy = (await readTextOrEmpty(files.health)).trim() === health.healthy;
      if (wasHealthy === (failure === undefined)) return periodMs;
      await writeFileAtomic({
        path: files.health,
        content: wasHealthy ? health.unhealthy : health.healthy,
        mode: 0o600,
      });
      log.info({ ready: !wasHealthy, failure }, "Changed the priority for the virtual IP");
      return periodMs;
    },
  };
}
