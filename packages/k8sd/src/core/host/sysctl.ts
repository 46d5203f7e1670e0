import { rm, writeFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { errorText } from "@k8sd/lib/app-error.ts";
import { namesIn, readTextIfThere, readTextOrEmpty } from "@k8sd/lib/read-file.ts";
import { ensureDirectory, removeFile, writeFileAtomic, writeFileIfChanged } from "@k8sd/lib/write-file.ts";
import type { HostLog } from "./log.ts";
import type { Paths } from "./paths.ts";
import type { Run } from "./run.ts";
import { planSysctls, type SysctlFile, type SysctlState, tuningHeader } from "./sysctl-plan.ts";

/** What the programs of a node need of the kernel. */
export interface KernelNeeds {
  /** Modules to load now and at each boot. */
  readonly modules: readonly string[];
  /** Minimum values of kernel settings. */
  readonly sysctls: Readonly<Record<string, number>>;
  /** False when the firewall shall see the traffic of all bridges, and not just that of the Pods' bridge. */
  readonly sparesBridges: boolean;
}

export interface TuneOptions {
  readonly paths: Pick<Paths, "root" | "sysctlD" | "modulesLoadD">;
  readonly needs: KernelNeeds;
  /** Interfaces that keep learning IPv6 routes while the machine forwards packets. */
  readonly routerLinks: readonly string[];
  /** True when the machine becomes a node. Later it is tuned only while its tuning file exists: deleting the file ends it. */
  readonly begin: boolean;
  /** "/proc/sys" on a real host. */
  readonly procSys: string;
}

const modulesName = "k8sd.conf";
const ownName = /^\d+-k8s\.conf$/;
/** A write that was killed before the file had its name. */
const unfinishedName = /^\.\d+-k8s\.conf\.tmp$/;
/** The same in all versions. The name alone proves nothing: many guides to Kubernetes create a `99-k8s.conf`. */
const [ownFirstLine = ""] = tuningHeader.split("\n");

function isOwn({ path, content }: SysctlFile, { sysctlD }: Pick<Paths, "sysctlD">): boolean {
  return dirname(path) === sysctlD && ownName.test(basename(path)) && content.startsWith(`${ownFirstLine}\n`);
}

/**
 * `br_netfilter` shows the traffic of all bridges to the firewall, which may then drop that of virtual machines. k8sd needs
 * it for the Pods' bridge alone and sets it there (`network/routing/enable-forwarding.ts`).
 */
const bridgeFilters = ["net.bridge.bridge-nf-call-ip6tables", "net.bridge.bridge-nf-call-iptables"];

/** Earlier directories hide files of the same name in later ones. */
const directories = ["etc/sysctl.d", "run/sysctl.d", "usr/local/lib/sysctl.d", "usr/lib/sysctl.d", "lib/sysctl.d"];

/**
 * Loads kernel modules and raises kernel settings that are too low, now and for the next boot. Never lowers a setting and
 * never applies the settings of other files. What the kernel refuses is only logged: many hosts work without it.
 */
export async function tuneSystem(
  options: TuneOptions,
  { run, log }: { readonly run: Run; readonly log: HostLog },
  signal: AbortSignal,
): Promise<"off" | "unchanged" | "changed"> {
  const { needs, procSys } = options;
  const files = await readFiles(options.paths);
  if (files.own === undefined && !options.begin) return "off";
  const least = { ...needs.sysctls, ...(await acceptRouters(options, files.own)) };
  const state: SysctlState = { ...files, live: await readLives(procSys, [...Object.keys(least), ...bridgeFilters]) };
  // The module alone proves nothing: it stays loaded, with its settings off, after this machine has left a cluster.
  const filtered = bridgeFilters.some((key) => state.live[key] === 1);
  if (needs.modules.length > 0) await loadModules(needs.modules, options.paths, { run, log }, signal);
  const off =
    needs.sparesBridges && (!filtered || bridgeFilters.some((key) => state.own?.content.includes(`${key}=0`)))
      ? bridgeFilters
      : [];
  if (!filtered) {
    for (const key of off) {
      // Missing when the module could not be loaded.
      await writeFile(liveFile(procSys, key), "0", { flag: "r+" }).catch(() => undefined);
    }
  }
  // Another Pod network needs the firewall on its bridge, as after a boot.
  const on = !needs.sparesBridges && needs.modules.includes("br_netfilter") ? bridgeFilters : [];
  const plan = planSysctls(state, { least, off, on });
  const path = join(options.paths.sysctlD, plan.own.name);
  const write = state.own?.path !== path || state.own.content !== plan.own.content;
  if (write) await writeFileAtomic({ path, content: plan.own.content, mode: 0o600 });
  if (plan.obsolete !== undefined) await rm(plan.obsolete, { force: true });
  for (const [key, value] of Object.entries(plan.raise)) {
    try {
      await writeFile(liveFile(options.procSys, key), String(value));
    } catch (error) {
      log.warn({ setting: key, value, reason: errorText(error) }, "Cannot raise a kernel setting");
    }
  }
  for (const { key, value, path: file } of plan.overridden) {
    log.warn({ setting: key, value, file }, "A file that is read later sets a kernel setting too low");
  }
  return write || Object.keys(plan.raise).length > 0 ? "changed" : "unchanged";
}

async function loadModules(
  modules: readonly string[],
  { modulesLoadD }: Pick<Paths, "modulesLoadD">,
  { run, log }: { readonly run: Run; readonly log: HostLog },
  signal: AbortSignal,
): Promise<void> {
  await ensureDirectory(modulesLoadD, 0o755);
  const content = `# Kernel modules that a Kubernetes node needs, written by k8sd.\n${modules.join("\n")}\n`;
  await writeFileIfChanged({ path: join(modulesLoadD, modulesName), content, mode: 0o644 });
  for (const module of modules) {
    await run(["modprobe", module], { signal }).catch((error: unknown) => {
      signal.throwIfAborted();
      log.info({ module, reason: errorText(error) }, "Cannot load a kernel module; it may be there already");
    });
  }
}

/** Deletes the tuning files; the running kernel keeps its modules and values until the next boot. */
export async function removeTuning(paths: Pick<Paths, "sysctlD" | "modulesLoadD">): Promise<void> {
  await removeFile(join(paths.modulesLoadD, modulesName));
  for (const name of await namesIn(paths.sysctlD)) {
    const path = join(paths.sysctlD, name);
    if (unfinishedName.test(name) || isOwn({ path, content: await readTextOrEmpty(path) }, paths))
      await rm(path, { force: true });
  }
}

/**
 * Lets interfaces that accept router advertisements now accept them while the machine forwards packets. With the value 0,
 * another program handles the advertisements.
 */
async function acceptRouters(
  { routerLinks, procSys }: TuneOptions,
  own: SysctlFile | undefined,
): Promise<Readonly<Record<string, number>>> {
  // With slashes, because names of interfaces may have dots.
  const keys = routerLinks.map((name) => `net/ipv6/conf/${name}/accept_ra`);
  const accepting = await Promise.all(
    keys.map(async (key) => own?.content.includes(`${key}=`) || (await readLive(procSys, key)) === 1),
  );
  return Object.fromEntries(keys.flatMap((key, index) => (accepting[index] ? [[key, 2]] : [])));
}

async function readFiles(paths: TuneOptions["paths"]): Promise<Omit<SysctlState, "live">> {
  const byName = new Map<string, SysctlFile>();
  for (const directory of directories) {
    const full = join(paths.root, directory);
    for (const name of await namesIn(full)) {
      if (!name.endsWith(".conf") || byName.has(name)) continue;
      byName.set(name, { path: join(full, name), content: await readTextOrEmpty(join(full, name)) });
    }
  }
  const ordered = [...byName].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, file]) => file);
  const main = join(paths.root, "etc/sysctl.conf");
  return {
    files: [...ordered.filter((file) => !isOwn(file, paths)), { path: main, content: await readTextOrEmpty(main) }],
    own: ordered.find((file) => isOwn(file, paths)),
  };
}

async function readLives(procSys: string, keys: readonly string[]): Promise<SysctlState["live"]> {
  return Object.fromEntries(await Promise.all(keys.map(async (key) => [key, await readLive(procSys, key)] as const)));
}

async function readLive(procSys: string, key: string): Promise<number | undefined> {
  const text = await readTextIfThere(liveFile(procSys, key));
  return text === undefined ? undefined : Number(text.trim());
}

function liveFile(procSys: string, key: string): string {
  return join(procSys, key.includes("/") ? key : key.replaceAll(".", "/"));
}
