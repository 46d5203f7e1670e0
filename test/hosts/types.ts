import type { ChildProcessWithoutNullStreams } from "node:child_process";
import type { ExecOptions, RunResult } from "./exec.ts";
import type { PartitionKind } from "./fault.ts";
import type { Keep } from "./keep.ts";
import type { Network } from "./network.ts";
import type { Bind } from "./record.ts";
import type { SystemName } from "./systems.ts";

export interface HostOptions {
  /** Its host name. Default: host. */
  readonly name?: string;
  /** Default: its own network, which is removed with the host. */
  readonly network?: Network;
  /** Default: the next free address of the network. */
  readonly address?: string;
  /** False: only namespaces and `sleep`, for tests with many hosts and no services. */
  readonly systemd?: boolean;
  /** The source of its /usr and /etc. Default: K8SD_SYSTEM, or the machine. */
  readonly system?: SystemName;
  /** Overlays over /usr, the topmost first. */
  readonly usrLayers?: readonly string[];
  readonly binds?: readonly Bind[];
  readonly memoryMaxBytes?: number;
  /** Default: K8SD_KEEP, or "never". */
  readonly keep?: Keep;
  /** True: the host outlives this process, and `findHost` opens it again by its name. */
  readonly persistent?: boolean;
  readonly signal?: AbortSignal;
}

/** The state of a host: lists of items, by kind. */
export type HostSnapshot = Readonly<Record<string, readonly string[]>>;

export interface Host extends AsyncDisposable {
  readonly name: string;
  readonly address: string;
  readonly ipv6Address: string | undefined;
  readonly network: Network;
  /** The host's root directory on the machine's disk, without /run, /tmp, /proc, /sys and /dev. */
  readonly root: string;
  /** Path of a script that enters the host, as root. Optional arguments are a command to run instead of a shell. */
  readonly enter: string;
  readonly isOn: boolean;

  /** Runs a command in the host. Throws for a non-zero exit code, with the command's output. */
  run(...argv: string[]): Promise<RunResult>;
  tryRun(argv: readonly string[], options?: ExecOptions): Promise<RunResult>;
  /** Starts a long-running command. Stop it with `killGroup` of exec.ts. */
  spawn(argv: readonly string[], options?: Pick<ExecOptions, "env">): ChildProcessWithoutNullStreams;
  writeFile(path: string, content: string | Uint8Array, mode?: number): Promise<void>;
  readFile(path: string): Promise<string>;
  /** The whole journal of a unit, from all boots. */
  journal(unit: string): Promise<string>;

  powerOff(): Promise<void>;
  /** Kills all processes of the host at once. Written files stay. */
  cutPower(): Promise<void>;
  /** Starts the host again with the same disk and address. */
  boot(): Promise<void>;
  freeze(): Promise<void>;
  thaw(): Promise<void>;

  /** Drops packets to the host ("incoming"), from it ("outgoing"), or both. */
  partition(kind?: PartitionKind): Promise<void>;
  partitionFrom(other: Host): Promise<void>;
  /** Drops packets to and from the host with this probability. */
  loss(percent: number): Promise<void>;
  /** Delays packets to the host. */
  delay(ms: number, jitterMs?: number): Promise<void>;
  /** Ends all partitions, loss and delay of this host. Peers may notice a second later, because they look for it once a second. */
  heal(): Promise<void>;
  /**
   * Skews the clock of the named programs, by default "node", when `run`, `spawn` or systemd start them from now on. Programs that
   * were started after an earlier call follow immediately. Needs libfaketime in a usr layer, and only works for programs that read
   * the clock through libc, so not for Go programs.
   */
  clockSkew(seconds: number, programs?: readonly string[]): Promise<void>;

  snapshot(): Promise<HostSnapshot>;
  /** Reports a failure for `keep: "failure"`, where the test runner cannot, such as in hooks. */
  markFailed(): void;
  /** Removes the host, whatever `keep` and `persistent` are. */
  destroy(): Promise<void>;
}
