import { hostname } from "node:os";
import { assertNever } from "@k8sd/lib/assert-never.ts";
import { detectCgroups } from "./cgroups.ts";
import type { RunningHost } from "./host.ts";
import { readInterfaces } from "./interfaces.ts";
import { type HostLog, silentLog } from "./log.ts";
import { createPaths, type Paths, type PathsOptions } from "./paths.ts";
import { createPreflight } from "./preflight.ts";
import { createRun, type Run } from "./run.ts";
import { searchPath } from "./search-path.ts";
import { withRecentRestarts } from "./services/recent-restarts.ts";
import type { ServiceManager } from "./services/service-manager.ts";
import { createSnapServices } from "./services/snap.ts";
import { createSystemd } from "./services/systemd.ts";
import { createSnapPackage } from "./snap-package.ts";
import type { Shutdown } from "./supervisor/plan.ts";
import { createSupervisor } from "./supervisor/supervisor.ts";
import { readPlacement, withoutVirtualIp } from "./virtual-ip.ts";

export interface HostOptions extends PathsOptions {
  readonly serviceManager: "systemd" | "snap" | "supervisor";
  /** `$SNAP_INSTANCE_NAME`; default "k8s". */
  readonly snapInstance?: string | undefined;
  /** `$SNAP_DATA`, when there is one: argument files may refer to it. */
  readonly snapData?: string | undefined;
}

export interface HostDeps {
  readonly log?: HostLog;
  /** Replaces the service manager that the options name. */
  readonly services?: ServiceManager;
  /** With `supervisor`: a layer asks for the daemon's shutdown because of this service or check. */
  readonly onShutdown?: (how: Shutdown, cause: string) => void;
}

const cgroupMount = "/sys/fs/cgroup";

/** The machine this process runs on. */
export function createHost(options: HostOptions, deps: HostDeps = {}): RunningHost {
  const paths = createPaths(options);
  const cgroups = detectCgroups(cgroupMount);
  const run = createRun({ PATH: searchPath(paths.snap, process.env.PATH) });
  const { services, resume, close } = createServices(options, paths, run, deps);
  return {
    paths,
    hostname: hostname(),
    services: withRecentRestarts(services),
    preflight: createPreflight(
      { proc: "/proc", cgroupMount, cgroups },
      { uid: () => process.geteuid?.() ?? 0, now: Date.now, run },
    ),
    interfaces: () => withoutVirtualIp(readInterfaces(), readPlacement(paths)),
    run,
    cgroups,
    snapPackage:
      options.serviceManager === "snap" ? createSnapPackage(paths.root, options.snapInstance ?? "k8s", run) : undefined,
    resume,
    [Symbol.asyncDispose]: close,
  };
}

interface ServiceLifecycle {
  readonly services: ServiceManager;
  readonly resume: RunningHost["resume"];
  readonly close: () => Promise<void>;
}

/** systemd and snapd keep services running without us: only the supervisor is resumed and closed. */
function createServices(options: HostOptions, paths: Paths, run: Run, deps: HostDeps): ServiceLifecycle {
  const { log = silentLog } = deps;
  const independent = (services: ServiceManager): ServiceLifecycle => ({
    services,
    resume: async () => {},
    close: async () => {},
  });
  if (deps.services !== undefined) return independent(deps.services);
  switch (options.serviceManager) {
    case "systemd":
      return independent(
        createSystemd(
          { paths, ...(options.snapData === undefined ? {} : { snapData: options.snapData }) },
          { run, log },
        ),
      );
    case "snap":
      return independent(createSnapServices({ paths, instance: options.snapInstance ?? "k8s" }, { run, log }));
    case "supervisor": {
      const supervisor = createSupervisor(
        { paths },
        { log, ...(deps.onShutdown === undefined ? {} : { onShutdown: deps.onShutdown }) },
      );
      return { services: supervisor, resume: supervisor.resume, close: async () => supervisor[Symbol.asyncDispose]() };
    }
    default:
      return assertNever(options.serviceManager);
  }
}
