import { join } from "node:path";
import { isKind } from "@k8sd/lib/app-error.ts";
import { exists } from "@k8sd/lib/read-file.ts";
import { removeFile, writeFileIfChanged } from "@k8sd/lib/write-file.ts";
import type { NodeSpec } from "../../../core/components/component.ts";
import type { Host } from "../../../core/host/host.ts";
import type { HostLog } from "../../../core/host/log.ts";
import type { Controller } from "../../../core/operations/controller.ts";
import { firewalldPolicies, renderFirewalldPolicies } from "./firewalld-policies.ts";

type Machine = Pick<Host, "run" | "paths">;

/** firewalld may be installed at any time. */
const periodMs = 10_000;

const fileOf = (name: string, { paths }: Machine): string => join(paths.firewalldPolicies, `${name}.xml`);

/**
 * Lets the packets of Pods through firewalld, which no rule outside of its own table can do. The policies are files, so they also
 * apply during a reload and before k8sd starts.
 */
export function configureFirewalld(spec: () => NodeSpec, host: Machine, log: HostLog): Controller {
  let isChecked = false;
  let isOutdated = false;

  return {
    name: "configure-firewalld",
    reconcile: async (signal) => {
      if (!(await exists(host.paths.firewalldPolicies))) return periodMs;
      for (const [name, content] of renderFirewalldPolicies(spec())) {
        if ((await writeFileIfChanged({ path: fileOf(name, host), content, mode: 0o644 })) === "changed") {
          isOutdated = true;
        }
      }
      if (isChecked && !isOutdated) return periodMs;
      const loaded = await loadedPolicies(host, signal);
      const needsReload = loaded !== undefined && (isOutdated || loaded.length < firewalldPolicies.length);
      if (needsReload && !(await trustsPods(spec(), host, signal)) && !(await reloadWithoutLoss(host, signal))) {
        log.warn({}, "Not reloading firewalld, which has unsaved changes");
      }
      isChecked = true;
      isOutdated = false;
      return periodMs;
    },
  };
}

export async function removeFirewalldPolicies(host: Machine, signal: AbortSignal): Promise<void> {
  if (!(await exists(host.paths.firewalldPolicies))) return;
  for (const name of firewalldPolicies) {
    await removeFile(fileOf(name, host));
    // firewalld keeps a copy of a file that it rewrites.
    await removeFile(`${fileOf(name, host)}.old`);
  }
  // A broken firewalld must not keep the node from leaving. Its next reload drops the policies.
  await unloadPolicies(host, signal).catch(() => signal.throwIfAborted());
}

async function unloadPolicies(host: Machine, signal: AbortSignal): Promise<void> {
  const loaded = (await loadedPolicies(host, signal)) ?? [];
  if (loaded.length === 0 || (await reloadWithoutLoss(host, signal))) return;
  // Only a reload deletes a policy, but one without a zone has no effect.
  for (const name of loaded) {
    await host.run(["firewall-cmd", `--policy=${name}`, "--remove-ingress-zone=ANY"], { signal });
  }
}

/** A reload interrupts Services, so it is not worth it where an administrator has let the Pods through. */
async function trustsPods({ network }: NodeSpec, host: Machine, signal: AbortSignal): Promise<boolean> {
  const words = (await host.run(["firewall-cmd", "--zone=trusted", "--list-all"], { signal })).stdout.split(/\s+/);
  return network.podCidrs.every((cidr) => words.includes(cidr));
}

/** @returns k8sd's policies in the running firewalld; undefined when none runs */
async function loadedPolicies(host: Machine, signal: AbortSignal): Promise<readonly string[] | undefined> {
  try {
    const { stdout } = await host.run(["firewall-cmd", "--get-policies"], { signal });
    return firewalldPolicies.filter((name) => stdout.split(/\s+/).includes(name));
  } catch (error) {
    signal.throwIfAborted();
    if (isKind(error, "timeout")) throw error;
    return undefined;
  }
}

/**
 * A reload discards the changes that were made without `--permanent`, and applies those that were made with it.
 * @returns false when there are such changes
 */
async function reloadWithoutLoss(host: Machine, signal: AbortSignal): Promise<boolean> {
  const ask = async (...argv: string[]): Promise<string> =>
    (await host.run(["firewall-cmd", ...argv], { signal, timeoutMs: 120_000 })).stdout;
  const defaultZone = (await ask("--get-default-zone")).trim();
  const ipsets = (await ask("--get-ipsets")).split(/\s+/).filter((name) => name !== "");
  const queries = [
    ["--list-all-zones"],
    ["--list-all-policies"],
    ["--get-ipsets"],
    ...ipsets.map((name) => [`--ipset=${name}`, "--get-entries"]),
    ...["rules", "chains", "passthroughs"].map((kind) => ["--direct", `--get-all-${kind}`]),
  ];
  for (const query of queries) {
    const [running, saved] = await Promise.all([ask(...query), ask("--permanent", ...query)]);
    if (settingsIn(running, defaultZone) !== settingsIn(saved, defaultZone)) return false;
  }
  await ask("--reload");
  return true;
}

/** A listing without k8sd's policies, and without the differences that a reload does not affect. */
function settingsIn(listing: string, defaultZone: string): string {
  const sections = listing.split(/^(?=\S)/m).map((section) => section.replace(/^(\S+) \(.*\)$/m, "$1"));
  return sections
    .filter((section) => !firewalldPolicies.some((name) => section.startsWith(`${name}\n`)))
    .map((section) => (section.startsWith(`${defaultZone}\n`) ? section.replace(/^ +interfaces:.*$/m, "") : section))
    .map((section) => section.trim().split(/\s+/).sort().join(" "))
    .sort()
    .join("\n");
}
