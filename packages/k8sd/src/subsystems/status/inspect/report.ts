import { request } from "node:http";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { errorText } from "@k8sd/lib/app-error.ts";
import { namesIn, readTextOrEmpty } from "@k8sd/lib/read-file.ts";
import { withDeadline } from "@k8sd/lib/wait.ts";
import { allComponents } from "../../../core/components/all-components.ts";
import { virtualIpService } from "../../../core/components/keepalived.ts";
import type { Host } from "../../../core/host/host.ts";
import type { Paths } from "../../../core/host/paths.ts";
import { unitName } from "../../../core/host/services/unit-file.ts";
import { readPlacement } from "../../../core/host/virtual-ip.ts";
import { createRedactor, secretsOf } from "./redact.ts";

export interface InspectOptions {
  readonly allNamespaces: boolean;
  readonly logLines: number;
  readonly coreDumps: string;
}

export interface ReportFile {
  readonly name: string;
  /** What the file tells; for the list of contents. */
  readonly what: string;
  readonly text: string;
}

type Source = Omit<ReportFile, "text"> & { readonly read: (signal: AbortSignal) => Promise<string> };
type Deps = Pick<Host, "paths" | "run">;

/** A program that hangs must not use up the time of the others. */
const sourceMs = 30_000;
/** Few, because the node may be overloaded already. */
const atOnce = 4;

/** Collects everything that explains the state of the node. Secrets are replaced before anything is stored. */
export async function collectReport(
  deps: Deps,
  options: InspectOptions,
  signal: AbortSignal,
): Promise<readonly ReportFile[]> {
  const redact = createRedactor(await secretsOf(deps.paths));
  const waiting = await sourcesOf(deps, options);
  const files: ReportFile[] = [];
  const next = async (): Promise<void> => {
    for (let source = waiting.shift(); source !== undefined; source = waiting.shift()) {
      const { name, what, read } = source;
      const content = await read(withDeadline(signal, sourceMs)).catch(
        (error: unknown) => `(missing: ${errorText(error)})\n`,
      );
      files.push({ name, what, text: redact(content) });
    }
  };
  await Promise.all(Array.from({ length: atOnce }, next));
  files.sort((one, other) => (one.name < other.name ? -1 : 1));
  return [contents(files, redact.count()), ...files];
}

function contents(files: readonly ReportFile[], hidden: number): ReportFile {
  const width = Math.max(...files.map(({ name }) => name.length));
  return {
    name: "contents.txt",
    what: "this list",
    text: [
      "Report of one Kubernetes node.",
      "",
      ...files.map(({ name, what }) => `${name.padEnd(width)}  ${what}`),
      "",
      "Not in here: keys, kubeconfigs, the datastore, Secrets, ConfigMaps, the environment of Pods, and core dumps.",
      `${hidden} texts that are secrets, or look like secrets, were replaced by "(secret)".`,
      "Names of nodes and Pods, addresses, and the messages of all logs are in here. Read them before you publish the report.",
      "",
    ].join("\n"),
  };
}

async function sourcesOf(deps: Deps, options: InspectOptions): Promise<Source[]> {
  const { paths } = deps;
  const run = async (argv: readonly string[], signal: AbortSignal): Promise<string> => {
    const { stdout, stderr } = await deps.run(argv, { signal, timeoutMs: sourceMs, okExitCodes: [1, 3, 4] });
    return `${stdout}\n${stderr}`.trim().concat("\n");
  };
  const command = (name: string, what: string, ...argv: string[]): Source => ({
    name,
    what,
    read: (signal) => run(argv, signal),
  });
  const api = (name: string, what: string, path: string): Source => ({
    name: `k8sd/${name}.json`,
    what,
    read: (signal) => callDaemon(paths, path, signal),
  });
  const kubectl = (name: string, what: string, ...argv: string[]): Source => ({
    name: `kubernetes/${name}.txt`,
    what,
    read: async (signal) => {
      const admin = await readTextOrEmpty(paths.kubeconfig.admin);
      const config = admin === "" ? paths.kubeconfig.kubelet : paths.kubeconfig.admin;
      return run([join(paths.bin, "kubectl"), "--kubeconfig", config, "--request-timeout=20s", ...argv], signal);
    },
  });
  const where = options.allNamespaces ? ["-A"] : ["-n", "kube-system"];
  const optional = readPlacement(paths) === undefined ? [] : [virtualIpService];
  const services = ["k8sd", ...allComponents.map(({ name }) => name), ...optional];
  return [
    ...services.flatMap((service) => serviceSources(service, options.logLines, deps, run)),
    ...(await namesIn(paths.args)).flatMap((name): Source[] =>
      name === "conf.d"
        ? []
        : [
            {
              name: `arguments/${name}`,
              what: `settings of ${name}`,
              read: () => readTextOrEmpty(join(paths.args, name)),
            },
          ],
    ),
    api("status", "the cluster as this node sees it, with the reasons for its state", "/1.0/k8sd/status"),
    api("mesh", "which nodes this node reaches", "/1.0/k8sd/mesh"),
    api("operations", "what k8sd did", "/1.0/k8sd/operations"),
    api("datastore", "state of the datastore", "/1.0/k8sd/datastore"),
    kubectl("nodes", "the Nodes and their conditions", "describe", "nodes"),
    kubectl("pods", "the Pods and where they run", "get", "pods", "-o", "wide", ...where),
    kubectl("events", "recent events", "get", "events", "--sort-by=.lastTimestamp", ...where),
    command(
      "files.txt",
      "names, sizes and times of k8sd's files",
      "ls",
      "-lAR",
      "--time-style=long-iso",
      paths.state,
      paths.lock,
      paths.kubernetes,
    ),
    command("core-dumps.txt", "names of core dumps", "ls", "-lA", "--time-style=long-iso", options.coreDumps),
    command("machine/kernel.txt", "version of the kernel", "uname", "-a"),
    command("machine/kernel-log.txt", "messages of the kernel", "dmesg", "--ctime"),
    command("machine/disks.txt", "free disk space", "df", "-hT"),
    command("machine/memory.txt", "free memory", "free", "-m"),
    command(
      "machine/processes.txt",
      "processes without their arguments",
      "ps",
      "-eo",
      "pid,ppid,user,stat,rss,etime,comm",
    ),
    command("machine/addresses.txt", "interfaces and addresses", "ip", "address"),
    command("machine/routes.txt", "routes", "ip", "route", "show", "table", "all"),
    command("machine/ports.txt", "open ports", "ss", "-plntu"),
    command("machine/firewall.txt", "IPv4 rules of the firewall", "iptables-save"),
    command("machine/firewall-ipv6.txt", "IPv6 rules of the firewall", "ip6tables-save"),
    command("machine/nftables.txt", "rules of nftables", "nft", "list", "ruleset"),
    ...["etc/os-release", "proc/mounts", "proc/modules", "proc/swaps", "proc/loadavg", "proc/pressure/io"].map(
      (path) => ({
        name: `machine/${path.replaceAll("/", "-")}.txt`,
        what: `/${path}`,
        read: () => readTextOrEmpty(join(paths.root, path)),
      }),
    ),
  ];
}

function serviceSources(
  service: string,
  lines: number,
  { paths }: Deps,
  run: (argv: readonly string[], signal: AbortSignal) => Promise<string>,
): readonly Source[] {
  const units = [`snap.k8s.${service}.service`, service === "k8sd" ? "k8sd.service" : unitName(service)];
  return [
    {
      name: `services/${service}.txt`,
      what: `state of ${service}`,
      read: (signal) => run(["systemctl", "status", "--no-pager", "--lines=0", ...units], signal),
    },
    {
      name: `logs/${service}.txt`,
      what: `log of ${service}`,
      read: async (signal) => {
        // Without systemd, k8sd writes the logs itself.
        const own = await readTextOrEmpty(join(paths.supervisor.logs, `${service}.log`));
        if (own !== "") return own.split("\n").slice(-lines).join("\n");
        const argv = [
          "journalctl",
          "--no-pager",
          "--quiet",
          "-o",
          "short-iso",
          ...units.flatMap((unit) => ["-u", unit]),
        ];
        // A log that is too long for one answer is cut to its end.
        return run([...argv, "-n", String(lines)], signal).catch(() => run([...argv, "-n", "5000"], signal));
      },
    },
  ];
}

async function callDaemon({ controlSocket }: Paths, path: string, signal: AbortSignal): Promise<string> {
  const { promise, resolve, reject } = Promise.withResolvers<string>();
  const outgoing = request({ socketPath: controlSocket, path, agent: false, signal }, (answer) => {
    text(answer).then((body) => resolve(JSON.stringify(JSON.parse(body), undefined, 2)), reject);
  });
  outgoing.on("error", reject).end();
  return promise;
}
