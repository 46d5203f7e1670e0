import type { Edits, ServiceFiles, ServiceFilesSpec } from "./service-files.ts";

/** A process that the node runs. */
export interface ServiceSpec extends ServiceFilesSpec {
  readonly description: string;
  /** Absolute path of the program. */
  readonly program: string;
  /** Services that start before this one when both are started. */
  readonly after: readonly string[];
  /** True when the program reports its readiness with sd_notify. */
  readonly notifies: boolean;
  /** True when the program manages cgroups itself (containerd, kubelet). */
  readonly delegates: boolean;
  /** "process": children such as running containers outlive a restart of the program. */
  readonly kill: "group" | "process";
  readonly stopTimeoutSeconds: number;
  /** Directories with its data, whose disks have to be mounted first. */
  readonly mounts?: readonly string[];
  /** Its share of the processor beside other services, which have 100. */
  readonly cpuWeight?: number;
}

export interface ServiceStatus {
  readonly state: "running" | "starting" | "stopped" | "failed" | "unknown";
  readonly pid?: number;
  /** How often the service manager restarted it after an unexpected exit. */
  readonly restarts?: number;
  /** The restarts of the last minutes; only `statuses` reports them. */
  readonly recentRestarts?: number;
  /** Why it is not running: "exit code 1", "killed by signal 9". */
  readonly reason?: string;
}

/** Calls for one service run one after the other. Every call is idempotent and has a deadline. */
export interface ServiceManager {
  readonly files: ServiceFiles;
  /**
   * Writes the service's files and its definition; does not start or restart it.
   * @param edits default "replace", because operations set everything that the service needs
   */
  apply(spec: ServiceSpec, signal: AbortSignal, edits?: Edits): Promise<"unchanged" | "changed">;
  /** Starts it now and at every boot. */
  start(name: string, signal: AbortSignal): Promise<void>;
  /** Stops it and keeps it from starting at boot; returns when its processes are gone. A missing service counts as stopped. */
  stop(name: string, signal: AbortSignal): Promise<void>;
  restart(name: string, signal: AbortSignal): Promise<void>;
  status(name: string, signal: AbortSignal): Promise<ServiceStatus>;
  /** In the order of the names, with one query where the service manager allows it. */
  statuses(names: readonly string[], signal: AbortSignal): Promise<readonly ServiceStatus[]>;
  /** Stops it and deletes what `apply` wrote. */
  remove(name: string, signal: AbortSignal): Promise<void>;
  /** The systemd unit, for commands in messages; absent without systemd. */
  unitOf?(name: string): string;
  /** The last lines it printed, for error messages. */
  logs(name: string, lines: number, signal: AbortSignal): Promise<readonly string[]>;
}
