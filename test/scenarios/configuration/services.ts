import type { Host } from "../../hosts/types.ts";

const names = ["etcd", "k8s-datastore", "containerd", "kube-apiserver", "k8s-apiserver-proxy"];
const all = [...names, "kube-controller-manager", "kube-scheduler", "kubelet", "kube-proxy"];

/** Process ID of each running service on a host. */
export async function processes(host: Host): Promise<Readonly<Record<string, string>>> {
  const units = all.map((name) => `k8s-${name}.service`);
  const { stdout } = await host.run("systemctl", "show", "--property=MainPID", "--value", ...units);
  const pids = stdout.split("\n").filter((line) => line !== "");
  return Object.fromEntries(all.map((name, index) => [name, pids[index] ?? "0"]).filter(([, pid]) => pid !== "0"));
}

/** Services that were started, stopped or restarted since `before`. */
export async function changedSince(host: Host, before: Readonly<Record<string, string>>): Promise<readonly string[]> {
  const now = await processes(host);
  return all.filter((name) => now[name] !== before[name]);
}

/** Content of a service's argument file. */
export function argumentsOf(host: Host, service: string): Promise<string> {
  return host.readFile(`/var/snap/k8s/common/args/${service}`);
}

/** Program and arguments of a running service; empty when it is stopped. */
export async function commandLine(host: Host, service: string): Promise<readonly string[]> {
  const pid = (await processes(host))[service];
  if (pid === undefined) return [];
  const { stdout } = await host.tryRun(["cat", `/proc/${pid}/cmdline`]);
  return stdout.split("\0").filter((text) => text !== "");
}
