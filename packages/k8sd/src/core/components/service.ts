import { join } from "node:path";
import type { TextFileSpec } from "@k8sd/lib/write-file.ts";
import { searchPath } from "../host/search-path.ts";
import type { ServiceSpec } from "../host/services/service-manager.ts";
import { mergeArguments } from "./arguments.ts";
import type { ComponentSpec, NodeSpec } from "./component.ts";
import { encryptionArgument } from "./encryption.ts";

export interface ServiceOptions {
  readonly name: string;
  readonly description: string;
  /** Default arguments, without undefined ones. The user's extra arguments are merged over them. */
  readonly args: Readonly<Record<string, string | undefined>>;
  readonly env?: Readonly<Record<string, string>>;
  readonly after?: readonly string[];
  readonly notifies?: boolean;
  readonly delegates?: boolean;
  readonly kill?: "group" | "process";
  readonly stopTimeoutSeconds?: number;
  /** True when the other services of the node wait for this one. */
  readonly first?: boolean;
  readonly mounts?: readonly string[];
  readonly files?: readonly TextFileSpec[];
  readonly reloads?: readonly string[];
  readonly formerPaths?: Readonly<Record<string, string>>;
  readonly includes?: readonly string[];
  readonly credentials?: readonly string[];
  readonly restartMarks?: readonly string[];
  readonly settledArgs?: readonly string[];
}

/** After a boot, all services start at once and wait for a few of them, which must not be slowed down by the others. */
const firstWeight = 500;

/** Describes the service of a program in `$SNAP/bin`. */
export function componentService(node: NodeSpec, options: ServiceOptions): ServiceSpec {
  return {
    name: options.name,
    description: options.description,
    program: join(node.paths.bin, options.name),
    args: mergeArguments(options.args, node.extraArgs[options.name]),
    env: { PATH: searchPath(node.paths.snap), ...options.env },
    after: options.after ?? [],
    notifies: options.notifies ?? false,
    delegates: options.delegates ?? false,
    kill: options.kill ?? "group",
    stopTimeoutSeconds: options.stopTimeoutSeconds ?? 30,
    ...(options.first === true ? { cpuWeight: firstWeight } : {}),
    ...(options.mounts === undefined ? {} : { mounts: options.mounts }),
    files: options.files ?? [],
    ...(options.reloads === undefined ? {} : { reloads: options.reloads }),
    ...(options.formerPaths === undefined ? {} : { formerPaths: options.formerPaths }),
    ...(options.includes === undefined ? {} : { includes: options.includes }),
    ...(options.credentials === undefined ? {} : { credentials: options.credentials }),
    ...(options.restartMarks === undefined ? {} : { restartMarks: options.restartMarks }),
    ...(options.settledArgs === undefined ? {} : { settledArgs: options.settledArgs }),
  };
}

/** For a component whose settings depend on the user's arguments: those in its argument file then count like `extraArgs`. */
export function withManualArgs(render: ComponentSpec["render"]): ComponentSpec["render"] {
  return (node) => {
    const { service, directories } = render(node);
    const fitTo: ServiceSpec["fitTo"] = (manual) => {
      // kube-apiserver keeps reloading its keys when the user edits the path of their file.
      const { [encryptionArgument]: _path, ...others } = manual;
      const args = { ...node.extraArgs[service.name], ...others };
      return render({ ...node, extraArgs: { ...node.extraArgs, [service.name]: args } }).service;
    };
    return { service: { ...service, fitTo }, directories };
  };
}

/** The value of an argument after the user's extra arguments, which may have changed a port. */
export function effectiveArgument(service: ServiceSpec, name: string, otherwise: string): string {
  return service.args[name] ?? otherwise;
}
