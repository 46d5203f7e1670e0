import type { Paths } from "../paths.ts";
import type { ServiceSpec } from "./service-manager.ts";

export interface UnitOptions {
  readonly paths: Pick<Paths, "runService" | "snap" | "snapCommon">;
  /** `$SNAP_DATA` when this process has one. */
  readonly snapData?: string;
}

export function unitName(service: string): string {
  return `k8s-${service}.service`;
}

/** Arguments and environment are in the service's argument files, so that changing them needs no new unit. */
export function renderUnit(spec: ServiceSpec, options: UnitOptions): string {
  const { paths } = options;
  const environment = {
    SNAP: paths.snap,
    SNAP_COMMON: paths.snapCommon,
    ...(options.snapData === undefined ? {} : { SNAP_DATA: options.snapData }),
  };
  return [
    "# Written by k8sd. Changes made here are lost; put them in a drop-in directory beside this file.",
    "[Unit]",
    `Description=${oneLine(spec.description)}`,
    `After=${["network.target", ...spec.after.map(unitName)].join(" ")}`,
    `RequiresMountsFor=${[paths.snap, paths.snapCommon, ...(spec.mounts ?? [])].map(quotePath).join(" ")}`,
    // No start limit, so that a node recovers after a long outage of its datastore.
    "StartLimitIntervalSec=0",
    "",
    "[Service]",
    `Type=${spec.notifies ? "notify" : "exec"}`,
    `ExecStart=${[paths.runService, spec.name, spec.program].map(quoteCommand).join(" ")}`,
    ...Object.entries(environment).map(([key, value]) => `Environment=${quote(`${key}=${value}`)}`),
    "Restart=always",
    // Constant: systemd lengthens growing delays with each crash in the life of a service, however long it ran between them.
    "RestartSec=1",
    // On a slow disk containerd loads its images for minutes before it is ready.
    ...(spec.notifies ? ["TimeoutStartSec=300"] : []),
    `TimeoutStopSec=${spec.stopTimeoutSeconds}`,
    `KillMode=${spec.kill === "process" ? "process" : "control-group"}`,
    ...(spec.delegates ? ["Delegate=yes"] : []),
    "LimitNOFILE=1048576",
    "LimitNPROC=infinity",
    // Containers inherit the limit of their runtime. Core dumps of the others contain secrets and would outlive the node's removal.
    `LimitCORE=${spec.delegates ? "infinity" : "0"}`,
    "TasksMax=infinity",
    // The OOM killer takes these last; Pods have their own scores.
    "OOMScoreAdjust=-999",
    ...(spec.cpuWeight === undefined ? [] : [`CPUWeight=${spec.cpuWeight}`]),
    "",
    "[Install]",
    "WantedBy=multi-user.target",
    "",
  ].join("\n");
}

/** systemd.syntax(7): double quotes with C escapes; `%` starts a specifier. */
function quote(value: string): string {
  return `"${oneLine(value).replace(/[\\"]/g, "\\$&").replaceAll("%", "%%")}"`;
}

const quotePath = (path: string): string => (/^[\w@.,:/+-]+$/.test(path) ? path : quote(path));

/** Command lines additionally replace `$`. */
function quoteCommand(value: string): string {
  const quoted = quote(value).replaceAll("$", "$$$$");
  return /^"[\w@.,:/+-]+"$/.test(quoted) ? quoted.slice(1, -1) : quoted;
}

function oneLine(text: string): string {
  return text.replace(/[\r\n\0]+/g, " ");
}
