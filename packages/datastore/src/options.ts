import { parseArgs } from "node:util";
import { urlHost } from "@k8sd/lib/address.ts";
import { AppError } from "@k8sd/lib/app-error.ts";
import { parseMs } from "@k8sd/lib/duration.ts";
import { isLoopback } from "@k8sd/lib/ip.ts";
import type { KeyLimits } from "./protocol/permission.ts";

export interface ListenAddress {
  readonly url: string;
  readonly tls: boolean;
  readonly where: { readonly host: string; readonly port: number } | { readonly path: string };
}

export interface ServerOptions {
  readonly name: string;
  readonly dataDir: string;
  readonly listen: readonly ListenAddress[];
  readonly advertise: readonly string[];
  readonly certFile: string | undefined;
  readonly keyFile: string | undefined;
  readonly caFile: string | undefined;
  readonly clientCertAuth: boolean;
  readonly quotaBytes: number;
  readonly progressIntervalMs: number;
  /** Applies to a new store only. Above 1 for data that is copied from another store. */
  readonly initialRevision: number;
  /** Refuses to create a store, and to open one that has lost its latest commits. */
  readonly mustExist: boolean;
  readonly keyLimits: KeyLimits;
  /** Stops the server when its standard input ends, so that it never outlives the process that started it. */
  readonly untilStdinEnds: boolean;
  /** Contains the URL of a PostgreSQL database, which then replaces the SQLite file. */
  readonly databaseUrlFile: string | undefined;
  readonly logLevel: string;
}

/** etcd's default. */
const defaultQuotaBytes = 2 * 1024 ** 3;
/** kubeadm's setting for etcd. Consistent reads from kube-apiserver's cache may wait for the next progress notification. */
const defaultProgressInterval = "5s";

/** Flags with the same meaning have the same name as etcd's. */
export function parseOptions(args: readonly string[]): ServerOptions {
  const text = { type: "string" } as const;
  const { values } = parseFlags(() =>
    parseArgs({
      // parseArgs cannot parse a flag with an optional value.
      args: args.map((arg) =>
        ["--client-cert-auth", "--must-exist", "--until-stdin-ends"].includes(arg) ? `${arg}=true` : arg,
      ),
      options: {
        name: { ...text, default: "default" },
        "data-dir": text,
        "listen-client-urls": { ...text, default: "http://127.0.0.1:2379" },
        "advertise-client-urls": text,
        "cert-file": text,
        "key-file": text,
        "trusted-ca-file": text,
        "client-cert-auth": { ...text, default: "false" },
        "quota-backend-bytes": { ...text, default: String(defaultQuotaBytes) },
        "watch-progress-notify-interval": { ...text, default: defaultProgressInterval },
        "initial-revision": { ...text, default: "1" },
        "must-exist": { ...text, default: "false" },
        "client-keys": { ...text, multiple: true, default: [] },
        "until-stdin-ends": { ...text, default: "false" },
        "database-url-file": text,
        "log-level": { ...text, default: "info" },
      },
    }),
  );
  const listen = list(values["listen-client-urls"]).map(parseListenUrl);
  const dataDir = values["data-dir"];
  if (!dataDir) throw invalid("data-dir", "is required");
  const options: ServerOptions = {
    name: values.name,
    dataDir,
    listen,
    advertise: list(values["advertise-client-urls"] ?? ""),
    certFile: values["cert-file"],
    keyFile: values["key-file"],
    caFile: values["trusted-ca-file"],
    clientCertAuth: flag("client-cert-auth", values["client-cert-auth"]),
    quotaBytes: positive("quota-backend-bytes", values["quota-backend-bytes"]),
    progressIntervalMs: duration("watch-progress-notify-interval", values["watch-progress-notify-interval"]),
    initialRevision: positive("initial-revision", values["initial-revision"]),
    mustExist: flag("must-exist", values["must-exist"]),
    keyLimits: new Map(values["client-keys"].map(parseKeyLimit)),
    untilStdinEnds: flag("until-stdin-ends", values["until-stdin-ends"]),
    databaseUrlFile: values["database-url-file"],
    logLevel: values["log-level"],
  };
  if (listen.length === 0) throw invalid("listen-client-urls", "is empty");
  if (listen.some(({ tls }) => tls) && !(options.certFile && options.keyFile)) {
    throw invalid("cert-file", "and --key-file are required for https addresses");
  }
  if (options.clientCertAuth && !options.caFile)
    throw invalid("trusted-ca-file", "is required with --client-cert-auth");
  return options;
}

function parseListenUrl(url: string): ListenAddress {
  const field = "listen-client-urls";
  if (url.startsWith("unix://")) {
    const path = url.slice("unix://".length);
    if (!path.startsWith("/")) throw invalid(field, `contains ${url}: the path of a socket must be absolute`);
    return { url, tls: false, where: { path } };
  }
  if (!URL.canParse(url)) throw invalid(field, `contains ${url}, which is not a URL`);
  const parsed = new URL(url);
  const host = urlHost(parsed);
  const tls = parsed.protocol === "https:";
  if (!tls && parsed.protocol !== "http:") {
    throw invalid(field, `contains ${url}: the scheme must be https, http or unix`);
  }
  if (!tls && !isLoopback(host)) throw invalid(field, `contains ${url}: http is allowed only for loopback addresses`);
  const port = parsed.port === "" ? (tls ? 443 : 80) : Number(parsed.port);
  return { url, tls, where: { host, port } };
}

const list = (text: string): string[] => text.split(",").filter((entry) => entry !== "");

/** COMMON_NAME=PREFIX[,PREFIX...] */
function parseKeyLimit(value: string): [string, readonly string[]] {
  const at = value.indexOf("=");
  const prefixes = list(value.slice(at + 1));
  if (at < 1 || prefixes.length === 0) {
    throw invalid(
      "client-keys",
      `is ${value}, not the common name of a certificate, "=" and key prefixes separated by commas`,
    );
  }
  return [value.slice(0, at), prefixes];
}

function flag(field: string, text: string): boolean {
  if (text === "true" || text === "false") return text === "true";
  throw invalid(field, `is ${text}, neither true nor false`);
}

function positive(field: string, text: string): number {
  const value = Number(text);
  if (!Number.isSafeInteger(value) || value <= 0) throw invalid(field, `is ${text}, not a positive whole number`);
  return value;
}

function duration(field: string, text: string): number {
  const milliseconds = parseMs(text);
  if (!milliseconds) throw invalid(field, `is ${text}, not a duration such as 5s or 10m`);
  return milliseconds;
}

function invalid(field: string, reason: string): AppError {
  return new AppError("invalid", `cannot start k8s-datastore: --${field} ${reason}`, { field: `--${field}` });
}

function parseFlags<T>(parse: () => T): T {
  try {
    return parse();
  } catch (error) {
    throw new AppError("invalid", "cannot start k8s-datastore: unknown or incomplete flag", { cause: error });
  }
}
