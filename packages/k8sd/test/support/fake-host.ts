import { mkdir, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { createHost } from "../../src/core/host/create-host.ts";
import type { Host } from "../../src/core/host/host.ts";
import { createServiceFiles } from "../../src/core/host/services/service-files.ts";
import type { ServiceManager, ServiceSpec, ServiceStatus } from "../../src/core/host/services/service-manager.ts";

/** Calls of the service manager: "apply kubelet", "start kubelet". */
export interface RecordingServices extends ServiceManager {
  readonly calls: readonly string[];
  readonly specs: ReadonlyMap<string, ServiceSpec>;
  readonly running: ReadonlySet<string>;
  /** Lets the next calls of this kind ("start kubelet") fail with this error; undefined ends it. */
  failOn(call: string, error: Error | undefined): void;
  /** The result of `logs`. */
  setLogs(name: string, lines: readonly string[]): void;
}

export interface TestHost extends Host, AsyncDisposable {
  readonly services: RecordingServices;
  /** Temporary directory in place of "/". */
  readonly root: string;
}

/**
 * A host in a temporary directory. Its service manager starts no processes: it writes real argument files and records
 * its calls. Paths, preflight checks, commands and interfaces are real.
 */
export async function createTestHost(): Promise<TestHost> {
  const root = await mkdtemp(join(tmpdir(), "k8sd-host-"));
  const options = { root, snap: join(root, "snap/k8s/current"), snapCommon: join(root, "var/snap/k8s/common") };
  await mkdir(join(options.snap, "bin"), { recursive: true });
  await mkdir(options.snapCommon, { recursive: true });
  const host = createHost(
    { ...options, serviceManager: "systemd" },
    { services: createRecordingServices(options.snapCommon) },
  );
  return {
    ...host,
    services: host.services as RecordingServices,
    root,
    async [Symbol.asyncDispose]() {
      await host[Symbol.asyncDispose]();
      if (process.env.K8SD_KEEP === undefined) await rm(root, { recursive: true, force: true });
    },
  };
}

export function createRecordingServices(snapCommon: string): RecordingServices {
  const files = createServiceFiles({
    args: join(snapCommon, "args"),
    appliedArgs: join(snapCommon, "lock/applied-args"),
    startedArgs: join(snapCommon, "lock/started-args"),
  });
  const calls: string[] = [];
  const specs = new Map<string, ServiceSpec>();
  const running = new Set<string>();
  const failures = new Map<string, Error>();
  const lines = new Map<string, readonly string[]>();
  const record = (verb: string, name: string, signal: AbortSignal): void => {
    signal.throwIfAborted();
    calls.push(`${verb} ${name}`);
    const failure = failures.get(`${verb} ${name}`);
    if (failure !== undefined) throw failure;
  };
  return {
    files,
    calls,
    specs,
    running,
    failOn(call, error) {
      if (error === undefined) failures.delete(call);
      else failures.set(call, error);
    },
    setLogs: (name, text) => void lines.set(name, text),
    async apply(spec, signal, edits = "replace") {
      record("apply", spec.name, signal);
      const sameSpec = JSON.stringify(specs.get(spec.name)) === JSON.stringify(spec);
      specs.set(spec.name, spec);
      const filesChanged = await files.apply(spec, edits);
      return sameSpec ? filesChanged : "changed";
    },
    async start(name, signal) {
      record("start", name, signal);
      running.add(name);
    },
    async stop(name, signal) {
      record("stop", name, signal);
      running.delete(name);
    },
    async restart(name, signal) {
      record("restart", name, signal);
      running.add(name);
    },
    async status(name): Promise<ServiceStatus> {
      return { state: running.has(name) ? "running" : "stopped" };
    },
    async statuses(names): Promise<readonly ServiceStatus[]> {
      return names.map((name) => ({ state: running.has(name) ? "running" : "stopped" }));
    },
    async remove(name, signal) {
      record("remove", name, signal);
      running.delete(name);
      specs.delete(name);
      await files.remove(name);
    },
    async logs(name, count) {
      return (lines.get(name) ?? []).slice(-count);
    },
  };
}
