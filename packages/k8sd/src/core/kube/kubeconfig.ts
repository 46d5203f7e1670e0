import { dirname, resolve } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { hostPort, urlHost } from "@k8sd/lib/address.ts";
import { AppError } from "@k8sd/lib/app-error.ts";
import { isLoopback } from "@k8sd/lib/ip.ts";
import { readTextIfThere } from "@k8sd/lib/read-file.ts";
import { parse, parseDocument, stringify } from "yaml";

interface KubeconfigCluster {
  /** `https://host:port` */
  readonly server: string;
  readonly certificateAuthority: string;
  /** The name that the server's certificate must have. Default: the host of `server`. */
  readonly serverName?: string;
}

/** A kubeconfig with one cluster and one user. The certificates and the key are PEM, without base64 around it. */
export interface KubeconfigContent extends KubeconfigCluster {
  readonly certificate: string;
  readonly key: string;
}

/** A kubeconfig whose certificate and key are in another file. */
export interface KubeconfigReference extends KubeconfigCluster {
  /** A PEM file with both, relative to the directory of the kubeconfig. */
  readonly credentials: string;
}

/** The names of k8sd's entries. People add others, and make them the current context. */
const own = { cluster: "k8s", user: "k8s-user" };

/** Far above any kubeconfig with embedded certificates. */
const maxKubeconfigBytes = 1024 * 1024;

export function serverUrl(host: string, port: number): string {
  return `https://${hostPort(host, port)}`;
}

export function renderKubeconfig(content: KubeconfigContent | KubeconfigReference): string {
  const user =
    "credentials" in content
      ? { "client-certificate": content.credentials, "client-key": content.credentials }
      : { "client-certificate-data": encode(content.certificate), "client-key-data": encode(content.key) };
  return stringify(
    {
      apiVersion: "v1",
      kind: "Config",
      clusters: [
        {
          name: own.cluster,
          cluster: {
            "certificate-authority-data": encode(content.certificateAuthority),
            server: content.server,
            "tls-server-name": content.serverName,
          },
        },
      ],
      users: [{ name: own.user, user }],
      contexts: [{ name: "k8s", context: own }],
      "current-context": "k8s",
      preferences: {},
    },
    { lineWidth: 0 },
  );
}

/** Reads k8sd's entries of a kubeconfig with embedded certificates, or else its current context. */
export function parseKubeconfig(text: string): KubeconfigContent {
  const { user, ...cluster } = parseContext(text);
  return {
    ...cluster,
    certificate: decode(user, "client-certificate-data"),
    key: decode(user, "client-key-data"),
  };
}

/**
 * Reads a kubeconfig whose certificate and key may be in another file.
 * @returns undefined when one of these files is missing or empty
 */
export async function readKubeconfig(
  path: string,
): Promise<(KubeconfigContent & Partial<KubeconfigReference>) | undefined> {
  const text = await readTextIfThere(path);
  if (!text) return undefined;
  const known = parseEither(text);
  if (!("credentials" in known)) return known;
  const pem = await readTextIfThere(resolve(dirname(path), known.credentials));
  if (!pem) return undefined;
  const keyAt = pem.search(/^-----BEGIN [A-Z ]*PRIVATE KEY-----/m);
  if (keyAt < 0) throw invalid(`${known.credentials} has no key`);
  return { ...known, certificate: pem.slice(0, keyAt), key: pem.slice(keyAt) };
}

/** The content of the file that a kubeconfig refers to. A supplied certificate may have no line break at its end. */
export function renderCredentials({ certificate, key }: Pick<KubeconfigContent, "certificate" | "key">): string {
  return `${certificate.trimEnd()}\n${key}`;
}

/** Moves the certificate and the key of k8sd's user to another file. Everything else stays, also other contexts. */
export function referTo(credentials: string, text: string): string {
  const known = parseEither(text);
  if ("credentials" in known)
    return known.credentials === credentials ? text : renderKubeconfig({ ...known, credentials });
  const { certificate, key, ...cluster } = known;
  const changes = [
    [`client-certificate-data: ${encode(certificate)}`, `client-certificate: ${credentials}`],
    [`client-key-data: ${encode(key)}`, `client-key: ${credentials}`],
  ] as const;
  // Other programs may have wrapped the lines.
  if (!changes.every(([line]) => text.includes(line))) return renderKubeconfig({ ...cluster, credentials });
  return changes.reduce((changed, [line, other]) => changed.replaceAll(line, other), text);
}

function parseEither(text: string): KubeconfigContent | KubeconfigReference {
  const { user, ...cluster } = parseContext(text);
  const credentials = field(user, "client-certificate");
  const isReference =
    typeof credentials === "string" && credentials !== "" && field(user, "client-key") === credentials;
  return isReference ? { ...cluster, credentials } : parseKubeconfig(text);
}

function parseContext(text: string): KubeconfigCluster & { readonly user: unknown } {
  if (text.length > maxKubeconfigBytes) throw invalid(`it is longer than ${maxKubeconfigBytes} bytes`);
  let document: unknown;
  try {
    document = parse(text, { maxAliasCount: 0 });
  } catch (cause) {
    throw invalid("it is not YAML", cause);
  }
  const hasOwn = entryOf(document, "users", own.user) && entryOf(document, "clusters", own.cluster);
  const context = hasOwn ? own : named(document, "contexts", textOf(document, "current-context"), "context");
  const cluster = named(document, "clusters", textOf(context, "cluster"), "cluster");
  const user = named(document, "users", textOf(context, "user"), "user");
  const server = textOf(cluster, "server");
  if (!URL.canParse(server) || new URL(server).protocol !== "https:") throw invalid("its server is not an https URL");
  const serverName = field(cluster, "tls-server-name");
  return {
    server,
    ...(typeof serverName === "string" && serverName !== "" ? { serverName } : {}),
    certificateAuthority: decode(cluster, "certificate-authority-data"),
    user,
  };
}

/** Replaces certificates and the key of k8sd's entries. Everything else stays, also other contexts. */
export function replaceCertificates(text: string, changes: Partial<Omit<KubeconfigContent, "server">>): string {
  const known = parseKubeconfig(text);
  const next = { ...known, ...changes };
  const replaced = text
    .replaceAll(encode(known.certificateAuthority), encode(next.certificateAuthority))
    .replaceAll(encode(known.certificate), encode(next.certificate))
    .replaceAll(encode(known.key), encode(next.key));
  // Other programs may have wrapped the lines.
  return isDeepStrictEqual(parseKubeconfig(replaced), next) ? replaced : renderKubeconfig(next);
}

/** Sets the server name of k8sd's cluster, unless somebody has chosen a name or another server. Everything else stays. */
export function withServerName(text: string, serverName: string): string {
  const known = parseContext(text);
  if (known.serverName !== undefined || !isLoopback(urlHost(known.server))) return text;
  const document = parseDocument(text);
  const clusters = field(document.toJS(), "clusters") as readonly unknown[];
  const at = clusters.findIndex((entry) => field(entry, "name") === own.cluster);
  if (at === -1) return text;
  document.setIn(["clusters", at, "cluster", "tls-server-name"], serverName);
  return document.toString({ lineWidth: 0 });
}

/** Replaces the CA of k8sd's cluster. */
export function replaceAuthority(text: string, certificateAuthority: string): string {
  const known = parseEither(text);
  if (!("credentials" in known)) return replaceCertificates(text, { certificateAuthority });
  const next = { ...known, certificateAuthority };
  const replaced = text.replaceAll(encode(known.certificateAuthority), encode(certificateAuthority));
  return isDeepStrictEqual(parseEither(replaced), next) ? replaced : renderKubeconfig(next);
}

function encode(pem: string): string {
  return Buffer.from(pem, "utf8").toString("base64");
}

function decode(holder: unknown, key: string): string {
  return Buffer.from(textOf(holder, key), "base64").toString("utf8");
}

function field(holder: unknown, key: string): unknown {
  return typeof holder === "object" && holder !== null ? Reflect.get(holder, key) : undefined;
}

function textOf(holder: unknown, key: string): string {
  const value = field(holder, key);
  if (typeof value !== "string" || value === "") throw invalid(`${key} is missing`);
  return value;
}

function entryOf(document: unknown, list: string, name: string): unknown {
  const entries = field(document, list);
  return Array.isArray(entries) ? entries.find((candidate) => field(candidate, "name") === name) : undefined;
}

function named(document: unknown, list: string, name: string, content: string): unknown {
  const entry = entryOf(document, list, name);
  if (entry === undefined) throw invalid(`${list} has no entry ${JSON.stringify(name)}`);
  return field(entry, content);
}

function invalid(reason: string, cause?: unknown): AppError {
  return new AppError("invalid", `cannot read the kubeconfig: ${reason}`, { cause });
}
