import { AppError, errorText } from "@k8sd/lib/app-error.ts";
import { createExclusive } from "@k8sd/lib/exclusive.ts";
import { poll, withDeadline } from "@k8sd/lib/wait.ts";
import type { HostLog } from "../log.ts";
import type { Paths } from "../paths.ts";
import type { Run } from "../run.ts";
import { readJournal } from "./run-journalctl.ts";
import { checkedServiceName, createServiceFiles } from "./service-files.ts";
import type { ServiceManager, ServiceStatus } from "./service-manager.ts";
import { parseUnits, unitProperties, unitStatus } from "./unit-status.ts";

export interface SnapOptions {
  readonly paths: Pick<Paths, "args" | "appliedArgs" | "startedArgs">;
  /** `$SNAP_INSTANCE_NAME`: "k8s", or "k8s_two" for a second one on the machine. */
  readonly instance: string;
}

export interface SnapDeps {
  readonly run: Run;
  readonly log: HostLog;
}

/** containerd may take five minutes to start. */
const changeMs = 310_000;
/** Part of the message of a snapctl that stops waiting, after half of snapd's time for a hook. */
const stillUnderWay = "is taking too long";
/** snapd changes a snap in one way at a time. During a refresh, it starts k8sd before the end of the change. */
const otherChange = /has (?:"[^"]*" change|changes) in progress/;
const queryMs = 30_000;

interface Listed {
  readonly enabled: boolean;
  readonly active: boolean;
  /** Its process, and what systemd knows about a service that has crashed. */
  readonly facts: Omit<ServiceStatus, "state">;
}

/** Runs the services that the snap declares. snapd owns their units; the argument files are the usual ones. */
export function createSnapServices(options: SnapOptions, deps: SnapDeps): ServiceManager {
  const files = createServiceFiles(options.paths);
  const queue = createExclusive();
  const appName = (service: string): string => `${options.instance}.${checkedServiceName(service)}`;
  const unitName = (service: string): string => `snap.${appName(service)}.service`;
  const snapctl = (args: readonly string[], signal: AbortSignal, timeoutMs: number) =>
    deps.run(["snapctl", ...args], { signal, timeoutMs });

  /** Asks systemd, because `snapctl services` starts a program for each service and takes seconds on a busy machine. */
  async function list(names: readonly string[], signal: AbortSignal): Promise<readonly (Listed | undefined)[]> {
    if (names.length === 0) return [];
    const argv = ["systemctl", "show", `--property=${unitProperties.join(",")}`, ...names.map(unitName)];
    const { stdout } = await deps.run(argv, { signal, timeoutMs: queryMs });
    return parseUnits(stdout).map((unit) => {
      if (unit.LoadState === "not-found") return undefined;
      const { state: _state, ...all } = unitStatus(unit);
      const facts = all.restarts ? all : all.pid === undefined ? {} : { pid: all.pid };
      return { enabled: unit.UnitFileState === "enabled", active: unit.ActiveState === "active", facts };
    });
  }

  const show = async (name: string, signal: AbortSignal) => (await list([name], signal))[0];

  async function expectService(name: string, signal: AbortSignal): Promise<Listed> {
    const found = await show(name, signal);
    if (found !== undefined) return found;
    throw new AppError("not-found", `cannot start ${name}: the snap ${options.instance} has no such service`, {
      remedy: "Install the snap of this version of k8sd again.",
    });
  }

  /** Starts, stops or restarts a service. snapd continues when snapctl stops waiting for it. */
  async function change(
    args: readonly string[],
    name: string,
    to: "active" | "inactive",
    signal: AbortSignal,
  ): Promise<void> {
    const options = {
      deadlineMs: changeMs,
      intervalMs: 1_000,
      signal,
      remedy: `Run 'snap changes' and look at the log of ${name}.`,
    };
    const isDone = await poll(
      async (deadline) => {
        try {
          await snapctl([...args, appName(name)], deadline, changeMs);
          return true;
        } catch (error) {
          deadline.throwIfAborted();
          const reason = errorText(error);
          if (reason.includes(stillUnderWay)) return false;
          if (!otherChange.test(reason)) throw error;
          deps.log.debug({ service: name, reason }, "Waiting for another change of the snap");
          return undefined;
        }
      },
      { ...options, what: `${args[0]} ${name}` },
    );
    if (isDone) return;
    deps.log.debug({ service: name }, "Waiting for snapd");
    await poll(async (deadline) => ((await show(name, deadline))?.active === (to === "active") ? true : undefined), {
      ...options,
      what: `see ${name} ${to}`,
    });
  }

  async function stopNow(name: string, signal: AbortSignal): Promise<void> {
    const found = await show(name, signal);
    if (found === undefined || (!found.active && !found.enabled)) return;
    await change(["stop", "--disable"], name, "inactive", signal);
    await poll(async (deadline) => ((await show(name, deadline))?.active === true ? undefined : true), {
      what: `see ${name} stopped`,
      deadlineMs: queryMs,
      signal,
    });
    // A unit that systemd had to kill stays "failed". Exit code 1 means that systemd has already unloaded the unit.
    await deps.run(["systemctl", "reset-failed", unitName(name)], { signal, timeoutMs: queryMs, okExitCodes: [1] });
  }

  function statusOf(found: Listed | undefined): ServiceStatus {
    if (found === undefined) return { state: "stopped", reason: "not installed" };
    if (found.active) return { state: "running", ...found.facts };
    if (!found.enabled) return { state: "stopped" };
    return { state: "failed", reason: "it is enabled but does not run", ...found.facts };
  }

  return {
    files,
    apply: (spec, signal, edits = "replace") =>
      queue.run(spec.name, signal, async () => {
        checkedServiceName(spec.name);
        return files.apply(spec, edits);
      }),

    start: (name, signal) =>
      queue.run(name, signal, async () => {
        const deadline = withDeadline(signal, changeMs + queryMs);
        const { enabled, active } = await expectService(name, deadline);
        if (!enabled || !active) await change(["start", "--enable"], name, "active", deadline);
      }),

    stop: (name, signal) => queue.run(name, signal, () => stopNow(name, withDeadline(signal, changeMs + 2 * queryMs))),

    restart: (name, signal) =>
      queue.run(name, signal, async () => {
        const deadline = withDeadline(signal, 2 * changeMs);
        const { enabled, active } = await expectService(name, deadline);
        // 'snapctl restart' starts a stopped service without enabling it.
        if (!enabled || !active) await change(["start", "--enable"], name, "active", deadline);
        else await change(["restart"], name, "active", deadline);
      }),

    status: async (name, signal) => statusOf(await show(name, signal)),
    statuses: async (names, signal) => (await list(names, signal)).map(statusOf),

    remove: (name, signal) =>
      queue.run(name, signal, async () => {
        await stopNow(name, withDeadline(signal, changeMs + 2 * queryMs));
        await files.remove(name);
      }),

    unitOf: unitName,
    logs: (name, lines, signal) => readJournal(deps, { service: name, match: ["-u", unitName(name)], lines }, signal),
  };
}
