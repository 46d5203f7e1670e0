import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { parse } from "yaml";

type Flags = ReadonlyMap<string, readonly string[]>;

/** The settings of a running component. Fields of its configuration files have the names of their flags. */
export interface Settings {
  /** The values in effect; several for a repeated flag. */
  readonly values: Flags;
  readonly commandLine: Flags;
  /** The file behind each setting that no flag can override. */
  readonly decidedBy: ReadonlyMap<string, string>;
  /** Files that it reads only when it starts. */
  readonly startFiles: readonly string[];
}

const kubeletFields = {
  "--anonymous-auth": "authentication.anonymous.enabled",
  "--authorization-mode": "authorization.mode",
  "--client-ca-file": "authentication.x509.clientCAFile",
  "--event-qps": "eventRecordQPS",
  "--feature-gates": "featureGates",
  "--make-iptables-util-chains": "makeIPTablesUtilChains",
  "--pod-max-pids": "podPidsLimit",
  "--read-only-port": "readOnlyPort",
  "--rotate-certificates": "rotateCertificates",
  "--seccomp-default": "seccompDefault",
  "--streaming-connection-idle-timeout": "streamingConnectionIdleTimeout",
  "--tls-cert-file": "tlsCertFile",
  "--tls-cipher-suites": "tlsCipherSuites",
  "--tls-private-key-file": "tlsPrivateKeyFile",
};

/** Without a configuration file, kubelet has these insecure defaults. */
const kubeletWithoutFile = ["--anonymous-auth=true", "--authorization-mode=AlwaysAllow", "--read-only-port=10255"];

const etcdFields = Object.fromEntries([
  ["--data-dir", "data-dir"],
  ...["auto-tls", "cert-file", "client-cert-auth", "key-file", "trusted-ca-file"].flatMap((name) => [
    [`--${name}`, `client-transport-security.${name}`],
    [`--peer-${name}`, `peer-transport-security.${name}`],
  ]),
]);

/** Combines a process's arguments, environment and configuration files in the way of its component. */
export async function readSettings(name: string, argv: readonly string[], env: readonly string[]): Promise<Settings> {
  const commandLine = parseFlags(argv);
  const plain: Settings = { values: commandLine, commandLine, decidedBy: new Map(), startFiles: [] };
  switch (name) {
    case "kubelet":
      return withKubeletFiles(plain);
    case "kube-apiserver":
      return withApiServerFiles(plain);
    case "kube-proxy":
      return withDecidingFile(plain, "--config", { "--metrics-bind-address": "metricsBindAddress" });
    case "etcd":
      return withDecidingFile(withEtcdVariables(plain, env), "--config-file", etcdFields);
    default:
      return plain;
  }
}

/** `run-service` joins each flag and its value with `=`. */
function parseFlags(argv: readonly string[]): Flags {
  const flags = new Map<string, readonly string[]>();
  for (const argument of argv) {
    const [, written, value = "true"] = /^--?([^=]+)(?:=(.*))?$/s.exec(argument) ?? [];
    if (written === undefined) continue;
    const flag = `--${written.replaceAll("_", "-")}`;
    flags.set(flag, [...(flags.get(flag) ?? []), value]);
  }
  return flags;
}

/** The last value of a flag; undefined when it is unset or empty. */
export const flagOf = ({ values }: Settings, flag: string): string | undefined => values.get(flag)?.at(-1) || undefined;

/** The items of a flag that takes a list. */
export const listOf = ({ values }: Settings, flag: string): readonly string[] => splitList(values.get(flag)?.join(","));

export const splitList = (text = ""): readonly string[] => text.split(",").flatMap((item) => item.trim() || []);

/** Undefined for an unreadable file. The parser's error is dropped, because it quotes lines, which may have keys. */
export async function readYaml(path: string): Promise<unknown> {
  try {
    return parse(await readFile(path, "utf8"), { version: "1.1", logLevel: "error", uniqueKeys: false });
  } catch {
    return undefined;
  }
}

/** Reads `a.b.0.c` from a parsed document. */
export function fieldAt(document: unknown, path: string): unknown {
  return path.split(".").reduce((value, name) => Reflect.get(Object(value), name), document);
}

export function itemsAt(document: unknown, path: string): readonly unknown[] {
  const items = fieldAt(document, path);
  return Array.isArray(items) ? items : [];
}

async function readFields(path: string, fields: Readonly<Record<string, string>>): Promise<Flags> {
  const document = await readYaml(path);
  return parseFlags(
    Object.entries(fields).flatMap(([flag, field]) => {
      const value = fieldAt(document, field);
      if (value === undefined || value === null) return [];
      const isMap = typeof value === "object" && !Array.isArray(value);
      return `${flag}=${isMap ? Object.entries(value).map((entry) => entry.join("=")) : value}`;
    }),
  );
}

/** Drop-in files override the configuration file, and flags override both. Feature gates add up. */
async function withKubeletFiles(settings: Settings): Promise<Settings> {
  const [file, directory] = [flagOf(settings, "--config"), flagOf(settings, "--config-dir")];
  const startFiles = [
    ...(file === undefined ? [] : [file]),
    ...(directory === undefined ? [] : await dropIns(directory)),
  ];
  const layers = [
    parseFlags(file === undefined ? kubeletWithoutFile : []),
    ...(await Promise.all(startFiles.map((path) => readFields(path, kubeletFields)))),
    settings.commandLine,
  ];
  const values = new Map(layers.flatMap((layer) => [...layer]));
  const gates = layers.flatMap((layer) => layer.get("--feature-gates") ?? []);
  return { ...settings, values: values.set("--feature-gates", gates), startFiles };
}

async function dropIns(directory: string): Promise<readonly string[]> {
  const names = await readdir(directory, { recursive: true }).catch(() => []);
  return names.flatMap((name) => (name.endsWith(".conf") ? join(directory, name) : [])).sort();
}

async function withApiServerFiles(settings: Settings): Promise<Settings> {
  const [values, decidedBy] = [new Map(settings.values), new Map<string, string>()];
  async function take(fileFlag: string, flag: string, read: (document: unknown) => unknown): Promise<void> {
    const file = flagOf(settings, fileFlag);
    const value = file === undefined ? undefined : read(await readYaml(file));
    if (file === undefined || value === undefined) return;
    values.set(flag, [String(value)]);
    decidedBy.set(flag, file);
  }
  await take("--authentication-config", "--anonymous-auth", (document) => fieldAt(document, "anonymous.enabled"));
  await take("--authorization-config", "--authorization-mode", (document) =>
    itemsAt(document, "authorizers").map((authorizer) => fieldAt(authorizer, "type")),
  );
  const policy = flagOf(settings, "--audit-policy-file");
  return { ...settings, values, decidedBy, startFiles: policy === undefined ? [] : [policy] };
}

/** `ETCD_AUTO_TLS` stands for `--auto-tls`. */
function withEtcdVariables(settings: Settings, env: readonly string[]): Settings {
  const flags = env.flatMap((variable) => {
    const [, name, value] = /^ETCD_(\w+)=(.*)$/s.exec(variable) ?? [];
    return name === undefined ? [] : `--${name.toLowerCase()}=${value}`;
  });
  return { ...settings, values: new Map([...parseFlags(flags), ...settings.values]) };
}

/** For a component that ignores its flags when it has a configuration file. */
async function withDecidingFile(
  settings: Settings,
  fileFlag: string,
  fields: Readonly<Record<string, string>>,
): Promise<Settings> {
  const file = flagOf(settings, fileFlag);
  if (file === undefined) return settings;
  const others = [...settings.values].filter(([flag]) => !(flag in fields));
  return {
    ...settings,
    values: new Map([...others, ...(await readFields(file, fields))]),
    decidedBy: new Map(Object.keys(fields).map((flag) => [flag, file])),
    startFiles: [file],
  };
}
