import { dirname } from "node:path";
import { exists } from "@k8sd/lib/read-file.ts";
import { removeFile, writeFileIfChanged } from "@k8sd/lib/write-file.ts";
import { bridgeName } from "../../../core/components/cni-config.ts";
import type { Host } from "../../../core/host/host.ts";
import type { Controller } from "../../../core/operations/controller.ts";

type Machine = Pick<Host, "run" | "paths">;

/** NetworkManager may be installed at any time. */
const periodMs = 10_000;

/** The bridge, the tunnels, and the interfaces of Pods. Those of Docker have a shorter name. */
const interfaces = [bridgeName, "k8sd-*", "veth????????"];
const content = `# Written by k8sd, which replaces changes.
[keyfile]
unmanaged-devices+=${interfaces.map((name) => `interface-name:${name}`).join(";")}
`;

/** NetworkManager adopts interfaces that others create, and then removes their addresses when it switches the network off. */
export function configureNetworkManager(host: Machine): Controller {
  const path = host.paths.networkManagerConfig;
  return {
    name: "configure-network-manager",
    reconcile: async (signal) => {
      if (!(await exists(dirname(path)))) return periodMs;
      if ((await writeFileIfChanged({ path, content, mode: 0o644 })) === "changed") await reload(host, signal);
      return periodMs;
    },
  };
}

export async function removeNetworkManagerConfig(host: Machine, signal: AbortSignal): Promise<void> {
  if (!(await exists(host.paths.networkManagerConfig))) return;
  await removeFile(host.paths.networkManagerConfig);
  await reload(host, signal);
}

/** Changes no connection. Fails when NetworkManager does not run, which then reads the file at its start. */
async function reload(host: Machine, signal: AbortSignal): Promise<void> {
  await host.run(["nmcli", "general", "reload", "conf"], { signal }).catch(() => signal.throwIfAborted());
}
