import { type ConnectCephRequest, connectCephRequest } from "@k8sd/api-types";
import { hostPort, isPort } from "@k8sd/lib/address.ts";
import { isIp } from "@k8sd/lib/ip.ts";
import { CliError } from "../terminal/cli-error.ts";
import { parseCephIni } from "./ceph-ini.ts";

type Ceph = Pick<ConnectCephRequest, "fsid" | "monitors" | "user" | "key">;

interface File {
  readonly path: string;
  readonly text: string;
}

const { shape } = connectCephRequest;

/** @throws CliError that names the file and what is wrong in it */
export function readCeph(conf: File, keyring: File): Ceph {
  // First, because the configuration may have a section for this user.
  const { user, key } = readKeyring(keyring);
  return { ...readConf(conf, user), user, key };
}

/** Skips other lines, such as the one that `ceph auth get` prints before the keyring. */
function readKeyring({ path, text }: File): Pick<Ceph, "user" | "key"> {
  const users = [...parseCephIni(text).sections].filter(([name]) => name.startsWith("client."));
  const [name, values] = users.find(([each]) => each === "client.admin") ?? users[0] ?? [];
  if (name === undefined) throw invalid(path, "it has no section [client.NAME]");
  const key = shape.key.safeParse(values?.get("key")).data;
  if (key === undefined) throw invalid(path, `[${name}] has no valid key`);
  return { user: name.slice("client.".length), key };
}

function readConf({ path, text }: File, user: string): Pick<Ceph, "fsid" | "monitors"> {
  const { sections, invalidLine } = parseCephIni(text);
  if (invalidLine !== undefined) {
    const remedy = "Begin a comment with #, and end a line that continues with a backslash";
    throw invalid(path, `line ${invalidLine} is neither [SECTION] nor KEY = VALUE. ${remedy}`);
  }
  // In the order in which Ceph's clients look for a key.
  const entries = [`client.${user}`, "client", "global"].flatMap((name) => [...(sections.get(name) ?? [])]);
  const read = (name: string): string => entries.find(([key]) => key === name)?.[1] ?? "";
  const missing = (name: string): CliError => {
    const [written] = entries.find(([key]) => key !== name && key.toLowerCase() === name) ?? [];
    const remedy = written
      ? `Write ${written} in lower case`
      : "'ceph config generate-minimal-conf' prints a complete file";
    return invalid(path, `[global] has no ${name}. ${remedy}`);
  };
  const fsid = read("fsid");
  if (fsid === "") throw missing("fsid");
  if (!shape.fsid.safeParse(fsid).success) throw invalid(path, `fsid ${JSON.stringify(fsid)} is not a UUID`);
  // Old clusters have a section for each monitor instead of mon_host.
  const ownSections = [...sections].flatMap(
    ([name, values]) => (name.startsWith("mon.") && values.get("mon_addr")) || [],
  );
  const monitors = monitorsOf(read("mon_host") || ownSections.join(","), path);
  if (monitors.length === 0) throw missing("mon_host");
  return { fsid, monitors };
}

interface Monitor {
  readonly isV2: boolean;
  readonly host: string;
  readonly port: number;
}

/** Reads any mix of `10.0.0.1,mon-b:6789` and `[v2:10.0.0.3:3300/0,v1:10.0.0.3:6789/0]`. Of one host, prefers version 1. */
function monitorsOf(text: string, path: string): string[] {
  const words = text.split(/[\s,;]+/).filter((word) => /[^[\]]/.test(word));
  const monitors = words.map((word) => {
    // The word may have the brackets of a group around it, beside those of an IPv6 address.
    const candidates = [word, word.replace(/^\[/, "")].flatMap((each) => [each, each.replace(/\]$/, "")]);
    const monitor = candidates.map(parseMonitor).find((found) => found !== undefined);
    if (monitor === undefined) throw invalid(path, `${JSON.stringify(word)} is not the address of a monitor`);
    return monitor;
  });
  const withV1 = new Set(monitors.flatMap(({ isV2, host }) => (isV2 ? [] : [host])));
  const chosen = monitors.filter(({ isV2, host }) => !isV2 || !withV1.has(host));
  return [...new Set(chosen.map(({ host, port }) => hostPort(host, port)))];
}

/** `[VERSION:]HOST[:PORT][/NONCE]` */
function parseMonitor(text: string): Monitor | undefined {
  const [, version, address = ""] = /^(?:(v1|v2|any):)?(.*?)(?:\/\d+)?$/.exec(text) ?? [];
  const [, bracketed = "", name, digits] = /^(?:\[(.*:.*)\]|([\w.-]+))(?::(\d+))?$/.exec(address) ?? [];
  const host = name ?? [address, bracketed].find(isIp);
  const isV2 = version === "v2";
  const port = Number(digits) || (isV2 ? 3300 : 6789);
  return host !== undefined && isPort(port) ? { isV2, host, port } : undefined;
}

function invalid(path: string, reason: string): CliError {
  return new CliError(`Error: Cannot use ${path}: ${reason}.\n`);
}
