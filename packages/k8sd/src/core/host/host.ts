import type { Paths } from "./paths.ts";
import type { ServiceManager } from "./services/service-manager.ts";
import type { SnapPackage } from "./snap-package.ts";

export interface RunOptions {
  readonly signal: AbortSignal;
  /** Default 30 s; a command that needs longer has to say so. */
  readonly timeoutMs?: number;
  readonly env?: Readonly<Record<string, string>>;
  readonly input?: string;
  /** Exit codes besides 0 that count as success. */
  readonly okExitCodes?: readonly number[];
}

export interface RunResult {
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** Something on the machine that stands in the way: a port in use, a foreign file, a missing program. */
export interface Conflict {
  /** Configuration key or flag that changes it. */
  readonly field?: string;
  readonly message: string;
  readonly remedy: string;
}

export interface PortNeed {
  readonly port: number;
  /** Address to listen on; default: all. */
  readonly address?: string;
  readonly protocol: "tcp" | "udp";
  /** The program that listens on it: "kube-apiserver". */
  readonly service: string;
  readonly field?: string;
}

/** Checks the machine without changing it; each check reports all its conflicts at once. */
export interface Preflight {
  ports(needs: readonly PortNeed[], signal: AbortSignal): Promise<readonly Conflict[]>;
  /** Directories that must be absent or empty (or hold only what `owned` accepts). */
  emptyDirectories(
    paths: readonly string[],
    signal: AbortSignal,
    owned?: (path: string) => boolean,
  ): Promise<readonly Conflict[]>;
  /** Programs that must be present and executable. */
  programs(paths: readonly string[], signal: AbortSignal): Promise<readonly Conflict[]>;
  /** File systems on which containers cannot run: that of the network plugins, and that of overlays for images. */
  containers(
    needs: { readonly plugins: string; readonly images: string | undefined },
    signal: AbortSignal,
  ): Promise<readonly Conflict[]>;
  /** Root privileges, cgroup controllers, free disk space (bytes at a path), and directories that have to be created or written. */
  system(
    needs: { readonly freeDisk: readonly { path: string; bytes: number }[]; readonly directories?: readonly string[] },
    signal: AbortSignal,
  ): Promise<readonly Conflict[]>;
}

export interface NetworkInterface {
  readonly name: string;
  /**
   * Set for a bridge that connects only containers or virtual machines, and for a tunnel or VPN. A node never takes
   * their addresses by itself.
   */
  readonly virtual?: "bridge" | "tunnel" | undefined;
  readonly addresses: readonly {
    readonly address: string;
    readonly family: 4 | 6;
    readonly prefix: number;
    readonly internal: boolean;
    /** True for an IPv6 address that privacy extensions replace each day. */
    readonly temporary?: boolean;
  }[];
}

/** The machine. Tests pass a temporary root and a recording service manager. */
export interface Host {
  readonly paths: Paths;
  readonly hostname: string;
  readonly services: ServiceManager;
  readonly preflight: Preflight;
  /** Without the control planes' virtual IP, so that a node never takes it for its own. */
  interfaces(): readonly NetworkInterface[];
  /** Runs a program; when it fails or times out, the AppError quotes the end of its output. */
  run(argv: readonly string[], options: RunOptions): Promise<RunResult>;
  /** Decides how kubelet and containerd are configured; "hybrid" has v1 controllers. */
  readonly cgroups: "v1" | "v2" | "hybrid";
  /** Undefined when k8sd was not installed as a snap. */
  readonly snapPackage?: SnapPackage | undefined;
}

/** A host whose service manager lives as long as the daemon. */
export interface RunningHost extends Host, AsyncDisposable {
  /** Resumes the services when the daemon starts; only `supervisor` has anything to do. */
  resume(signal: AbortSignal): Promise<void>;
}
