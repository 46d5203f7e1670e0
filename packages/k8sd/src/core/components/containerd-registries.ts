import { isTable, type Table, type Value } from "./containerd-merge.ts";

/** Settings of a registry server as `hosts.toml` has them. */
type HostSettings = Record<string, Value>;

export interface RegistryProblem {
  /** `registry.configs.NAME.tls` */
  readonly key: string;
  readonly why: string;
  /** The registry whose `hosts.toml` can hold the setting. */
  readonly registry: string;
}

export interface Registries {
  /** Contents of `hosts.toml` by registry. */
  readonly hosts: ReadonlyMap<string, Table>;
  /** The `registry` table without the translated keys. */
  readonly rest: Table;
  readonly problems: readonly RegistryProblem[];
}

const anyRegistry = "*";
/** Docker Hub's images are named after a host that does not serve them. */
const hub = { name: "docker.io", server: "registry-1.docker.io" };

/**
 * Translates the registry settings of containerd 1, which containerd 2 ignores or refuses beside `config_path`. With a
 * problem nothing is translated.
 */
export function translateRegistries(registry: Table): Registries {
  const { mirrors, configs, auths, ...rest } = registry;
  const problems: RegistryProblem[] = [];
  const access = readAccess({ configs, auths }, problems);
  const endpoints = readEndpoints(mirrors, problems);
  if (registry.config_path !== undefined) {
    const names = new Set([...endpoints.keys(), ...access.keys()]);
    for (const name of names)
      problems.push({ key: "config_path", why: "it replaces the settings below it", registry: name });
  }
  if (problems.length > 0) return { hosts: new Map(), rest: registry, problems };
  const hosts = new Map<string, Table>();
  for (const name of new Set([...endpoints.keys(), ...[...access.keys()].map(nameOf)])) {
    const mirrored = (endpoints.get(name) ?? []).map((url): [string, Table] => {
      const { host, pathname, protocol } = new URL(url);
      const path = pathname === "/" ? {} : { override_path: true };
      return [
        url,
        { capabilities: ["pull", "resolve"], ...path, ...(access.get(host) ?? access.get(withPort(host, protocol))) },
      ];
    });
    const server = name === hub.name ? (access.get(hub.server) ?? access.get(name)) : access.get(name);
    hosts.set(name === anyRegistry ? "_default" : name, {
      ...server,
      ...(mirrored.length === 0 ? {} : { host: Object.fromEntries(mirrored) }),
    });
  }
  return { hosts, rest, problems };
}

/** A URL leaves its default port out, and users may write it. */
const withPort = (host: string, protocol: string): string => `${host}:${protocol === "https:" ? 443 : 80}`;

const nameOf = (host: string): string => (host === hub.server ? hub.name : host);

function readEndpoints(
  mirrors: Value | undefined,
  problems: RegistryProblem[],
): ReadonlyMap<string, readonly string[]> {
  const found = new Map<string, readonly string[]>();
  for (const [registry, mirror] of entriesOf(mirrors)) {
    const key = `registry.mirrors.${registry}`;
    for (const [name, value] of entriesOf(mirror)) {
      if (name !== "endpoint") {
        problems.push({ key: `${key}.${name}`, why: "containerd does not know it", registry });
        continue;
      }
      const urls = Array.isArray(value) ? value : [value];
      for (const url of urls) {
        if (typeof url === "string" && /^https?:\/\//.test(url) && URL.canParse(url)) continue;
        problems.push({ key: `${key}.endpoint`, why: `${JSON.stringify(url)} is not a URL`, registry });
      }
      found.set(registry, urls.map(String));
    }
  }
  return found;
}

/** TLS settings and credentials by `host` or `host:port`. */
function readAccess(
  { configs, auths }: { readonly configs: Value | undefined; readonly auths: Value | undefined },
  problems: RegistryProblem[],
): ReadonlyMap<string, HostSettings> {
  const found = new Map<string, HostSettings>();
  const add = (host: string, settings: HostSettings): void => void found.set(host, { ...found.get(host), ...settings });
  for (const [url, auth] of entriesOf(auths)) {
    const host = URL.canParse(url) && url.includes("://") ? new URL(url).host : url;
    add(host, credentialsOf(auth, { key: `registry.auths.${url}`, registry: host }, problems));
  }
  for (const [registry, config] of entriesOf(configs)) {
    for (const [name, value] of entriesOf(config)) {
      const at = { key: `registry.configs.${registry}.${name}`, registry };
      if (name === "tls") add(registry, tlsOf(value, at, problems));
      else if (name === "auth") add(registry, credentialsOf(value, at, problems));
      else problems.push({ ...at, why: "containerd does not know it" });
    }
  }
  return found;
}

type At = Omit<RegistryProblem, "why">;

const tlsKeys: readonly string[] = ["insecure_skip_verify", "ca_file", "cert_file", "key_file"];

function tlsOf(value: Value, at: At, problems: RegistryProblem[]): HostSettings {
  const tls = tableOf(value);
  for (const name of Object.keys(tls).filter((each) => !tlsKeys.includes(each))) {
    problems.push({ ...at, key: `${at.key}.${name}`, why: "containerd does not know it" });
  }
  const { insecure_skip_verify: insecure, ca_file: ca, cert_file: cert, key_file: key } = tls;
  if (key && !cert) problems.push({ ...at, key: `${at.key}.key_file`, why: "it needs a cert_file" });
  return {
    ...(insecure === undefined ? {} : { skip_verify: insecure }),
    ...(ca ? { ca } : {}),
    // A certificate file without a key file holds both.
    ...(cert ? { client: key ? [[cert, key]] : cert } : {}),
  };
}

function credentialsOf(value: Value, at: At, problems: RegistryProblem[]): HostSettings {
  const { username, password, auth, ...others } = tableOf(value);
  for (const name of Object.keys(others)) {
    problems.push({ ...at, key: `${at.key}.${name}`, why: "hosts.toml has no such credentials" });
  }
  const pair = typeof username === "string" ? Buffer.from(`${username}:${password ?? ""}`).toString("base64") : auth;
  return pair ? { header: { Authorization: `Basic ${String(pair)}` } } : {};
}

const tableOf = (value: Value | undefined): Table => (isTable(value) ? value : {});
const entriesOf = (value: Value | undefined): readonly (readonly [string, Value])[] => Object.entries(tableOf(value));
