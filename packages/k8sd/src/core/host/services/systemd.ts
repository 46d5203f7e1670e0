import { rm } from "node:fs/promises";
import { join } from "node:path";
import { AppError, errorText } from "@k8sd/lib/app-error.ts";
import { createExclusive } from "@k8sd/lib/exclusive.ts";
import { withDeadline } from "@k8sd/lib/wait.ts";
import { removeFile, writeFileIfChanged } from "@k8sd/lib/write-file.ts";
import type { HostLog } from "../log.ts";
import type { Paths } from "../paths.ts";
import type { Run } from "../run.ts";
import { readJournal } from "./run-journalctl.ts";
import { checkedServiceName, createServiceFiles } from "./service-files.ts";
import type { ServiceManager } from "./service-manager.ts";
import { renderUnit, unitName } from "./unit-file.ts";
import { parseUnits, type Unit, unitProperties, unitStatus } from "./unit-status.ts";

export interface SystemdOptions {
  readonly paths: Paths;
  readonly snapData?: string;
}

export interface SystemdDeps {
  readonly run: Run;
  readonly log: HostLog;
}

/** Longer than TimeoutStartSec of a notify unit, because systemd's own error says more. */
const startMs = 310_000;
/** Longer than any TimeoutStopSec and the SIGKILL after it. */
const stopMs = 200_000;
const queryMs = 15_000;
/** Log lines in an error message. */
const logTail = 8;

/**
 * Runs services as systemd units. Keeps no state: each call asks systemd first and changes only what differs, so that a call
 * can be repeated, also after a crash.
 */
export function createSystemd(options: SystemdOptions, deps: SystemdDeps): ServiceManager {
  const { paths } = options;
  const files = createServiceFiles(paths);
  const queue = createExclusive();
  const unitPath = (name: string): string => join(paths.systemdUnits, unitName(checkedServiceName(name)));
  const wantPath = (name: string): string => join(paths.systemdUnits, "multi-user.target.wants", unitName(name));

  const systemctl = (args: readonly string[], signal: AbortSignal, timeoutMs = queryMs) =>
    deps.run(["systemctl", "--no-pager", "--no-ask-password", ...args], { signal, timeoutMs });

  async function showAll(names: readonly string[], signal: AbortSignal): Promise<readonly Unit[]> {
    if (names.length === 0) return [];
    const units = names.map((name) => unitName(checkedServiceName(name)));
    const { stdout } = await systemctl(["show", `--property=${unitProperties.join(",")}`, ...units], signal);
    return parseUnits(stdout);
  }

  async function show(name: string, signal: AbortSignal): Promise<Unit> {
    const [unit] = await showAll([name], signal);
    if (unit === undefined)
      throw new AppError("internal", `cannot read the state of ${name}: systemctl printed nothing`);
    return unit;
  }

  /** The unit as its file now defines it: systemd reloads its files when one of them was changed. */
  async function load(name: string, signal: AbortSignal): Promise<Unit> {
    const unit = await show(name, signal);
    if (unit.NeedDaemonReload !== "yes") return unit;
    // Services that start in parallel share one reload.
    await queue.run("daemon-reload", signal, async () => {
      if ((await show(name, signal)).NeedDaemonReload === "yes") await systemctl(["daemon-reload"], signal, 60_000);
    });
    return show(name, signal);
  }

  async function enable(name: string, unit: Unit, signal: AbortSignal): Promise<void> {
    if (unit.LoadState === "not-found") {
      throw new AppError("not-found", `cannot start ${name}: it has no unit file ${unitPath(name)}`, {
        remedy: "Set the node up again.",
      });
    }
    if (unit.UnitFileState === "masked") {
      throw new AppError("conflict", `cannot start ${name}: its unit is masked`, {
        remedy: `Run 'systemctl unmask ${unitName(name)}'.`,
      });
    }
    if (unit.UnitFileState !== "enabled") await systemctl(["enable", "--no-reload", unitName(name)], signal);
  }

  async function startNow(verb: "start" | "restart", name: string, signal: AbortSignal): Promise<void> {
    try {
      await systemctl([verb, unitName(name)], signal, startMs);
    } catch (error) {
      signal.throwIfAborted();
      const { state, reason } = unitStatus(await show(name, signal));
      const output = (await readLogs(name, logTail, signal)).join("\n");
      throw new AppError(
        error instanceof AppError ? error.kind : "internal",
        `cannot ${verb} ${name}: ${reason ?? `systemd reports it as ${state}`}${output === "" ? "" : `; its last output:\n${output}`}`,
        // The unit's own output explains the failure better than systemctl.
        {
          details: { systemctl: errorText(error) },
          retryable: true,
          remedy: `Run 'journalctl -u ${unitName(name)}' to see its whole output.`,
        },
      );
    }
  }

  async function stopNow(name: string, signal: AbortSignal): Promise<void> {
    const unit = await load(name, signal);
    if (unit.ActiveState !== "inactive" && unit.ActiveState !== "failed")
      await systemctl(["stop", unitName(name)], signal, stopMs);
    if (unit.LoadState === "not-found") {
      await rm(wantPath(name), { force: true });
      return;
    }
    // A unit whose program exited with an error stays "failed" after the stop.
    await systemctl(["reset-failed", unitName(name)], signal).catch((error: unknown) =>
      deps.log.debug({ service: name, error }, "Nothing to reset"),
    );
    if (unit.UnitFileState === "enabled") await systemctl(["disable", "--no-reload", unitName(name)], signal);
  }

  /** Matches the field and not `-u`, which adds systemd's own messages; `unitStatus` covers those. */
  const readLogs: ServiceManager["logs"] = (name, lines, signal) =>
    readJournal(deps, { service: name, match: [`_SYSTEMD_UNIT=${unitName(checkedServiceName(name))}`], lines }, signal);

  return {
    files,
    apply: (spec, signal, edits = "replace") =>
      queue.run(spec.name, signal, async () => {
        const path = unitPath(spec.name);
        const content = renderUnit(spec, {
          paths,
          ...(options.snapData === undefined ? {} : { snapData: options.snapData }),
        });
        const changedFiles = await files.apply(spec, edits);
        const unit = await writeFileIfChanged({ path, content, mode: 0o644 });
        return unit === "changed" ? unit : changedFiles;
      }),

    start: (name, signal) =>
      queue.run(name, signal, async () => {
        const deadline = withDeadline(signal, startMs + 2 * queryMs);
        const unit = await load(name, deadline);
        await enable(name, unit, deadline);
        if (unit.ActiveState !== "active") await startNow("start", name, deadline);
      }),

    stop: (name, signal) => queue.run(name, signal, () => stopNow(name, withDeadline(signal, stopMs + 2 * queryMs))),

    restart: (name, signal) =>
      queue.run(name, signal, async () => {
        const deadline = withDeadline(signal, startMs + stopMs);
        await enable(name, await load(name, deadline), deadline);
        await startNow("restart", name, deadline);
      }),

    async status(name, signal) {
      return unitStatus(await show(name, signal));
    },

    async statuses(names, signal) {
      return (await showAll(names, signal)).map(unitStatus);
    },

    remove: (name, signal) =>
      queue.run(name, signal, async () => {
        const deadline = withDeadline(signal, stopMs + 60_000);
        await stopNow(name, deadline);
        await removeFile(unitPath(name));
        await rm(wantPath(name), { force: true });
        await files.remove(name);
        // A reload makes systemd forget the unit.
        await load(name, deadline);
      }),

    unitOf: unitName,
    logs: readLogs,
  };
}
