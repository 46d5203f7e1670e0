import type { ConnectCephRequest } from "@k8sd/api-types";
import { CliError } from "../terminal/cli-error.ts";

type Ceph = Pick<ConnectCephRequest, "fsid" | "monitors" | "user" | "key">;

type Sections = ReadonlyMap<string, ReadonlyMap<string, string>>;

/** Ceph reads `mon host`, `mon_host` and `mon-host` as the same key. */
function sectionsOf(text: string): Sections {
  const sections = new Map<string, Map<string, string>>();
  let current = new Map<string, string>();
  for (const line of text.replace(/^\uFEFF/, "").split(/\r?\n/)) {
    const [, section] = /^\s*\[([^\]]+)\]\s*$/.exec(line) ?? [];
    if (section !== undefined) {
      current = new Map();
      sections.set(section.trim(), current);
    }
    const [, name, value] = /^\s*([^#;=[]+?)\s*=\s*(.*?)\s*$/.exec(line) ?? [];
    if (name !== undefined && value !== undefined) {
      current.set(name.replace(/[\s-]+/g, "_"), value.replace(/\s+[#;].*$/, "").replace(/^"(.*)"$/, "$1"));
    }
  }
  return sections;
}

/** @throws CliError that names the file and what is missing in it */
export function readCeph(conf: { path: string; text: string }, keyring: { path: string; text: string }): Ceph {
  const invalid = (path: string, reason: string) => new CliError(`Error: Cannot use ${path}: ${reason}.\n`);
  const global = sectionsOf(conf.text).get("global") ?? new Map<string, string>();
  const fsid = global.get("fsid") ?? "";
  if (!/^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/i.test(fsid)) throw invalid(conf.path, "[global] has no fsid");
  const monitors = monitorsOf(global.get("mon_host") ?? "");
  if (monitors.length === 0) throw invalid(conf.path, "[global] has no mon_host");
  const users = [...sectionsOf(keyring.text)].filter(([name]) => name.startsWith("client."));
  const [name, values] = users.find(([each]) => each === "client.admin") ?? users[0] ?? [];
  if (name === undefined) throw invalid(keyring.path, "it has no section [client.NAME]");
  const key = values?.get("key") ?? "";
  if (!/^[\w+/]{38,}={0,2}$/.test(key)) throw invalid(keyring.path, `[${name}] has no valid key`);
  return { fsid, monitors, user: name.slice("client.".length), key };
}

const v1Port = 6789;

/** Reads `10.0.0.1,10.0.0.2:6789` and `[v2:10.0.0.1:3300/0,v1:10.0.0.1:6789/0]`; of one monitor, the first version. */
function monitorsOf(text: string): string[] {
  const versions = [...text.matchAll(/(v[12]):(\[[\da-f:]+\]|[^\s,;:[\]]+):(\d+)/gi)];
  if (versions.length > 0) {
    const byHost = new Map<string, string>();
    for (const [, version, host = "", port] of versions) {
      if (version === "v1" || !byHost.has(host)) byHost.set(host, `${host}:${port}`);
    }
    return [...byHost.values()];
  }
  const hosts = text.split(/[\s,;]+/).filter((host) => host !== "");
  return hosts.map((host) => {
    if (/^[^:]+:\d+$|\]:\d+$/.test(host)) return host;
    return host.includes(":") && !host.startsWith("[") ? `[${host}]:${v1Port}` : `${host}:${v1Port}`;
  });
}
