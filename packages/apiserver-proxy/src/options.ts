import { parseArgs } from "node:util";
import { splitHostPort } from "@k8sd/lib/address.ts";
import { AppError } from "@k8sd/lib/app-error.ts";
import { parseMs } from "@k8sd/lib/duration.ts";

export interface ProxyOptions {
  /** Without a host, the proxy listens on all addresses. */
  readonly listen: { readonly host?: string; readonly port: number };
  readonly endpointsFile: string;
  /** 0 means that the file is read only after a notification. */
  readonly refreshMs: number;
  readonly logLevel: string;
}

/** The same minimum as in Canonical Kubernetes. */
const minRefreshMs = 15_000;

export function parseProxyOptions(argv: readonly string[]): ProxyOptions {
  const { values } = parse(argv);
  return {
    listen: parseListen(values.listen),
    endpointsFile: values.endpoints,
    refreshMs: parseRefresh(values["refresh-interval"]),
    logLevel: values["log-level"],
  };
}

function parse(argv: readonly string[]) {
  const text = { type: "string" } as const;
  try {
    return parseArgs({
      args: [...argv],
      options: {
        listen: { ...text, default: ":6443" },
        endpoints: { ...text, default: "/etc/kubernetes/k8s-apiserver-proxy.json" },
        // Accepted but unused, because k8sd writes the endpoints. Canonical Kubernetes reads them from the API server.
        kubeconfig: { ...text, default: "/etc/kubernetes/kubelet.conf" },
        "refresh-interval": { ...text, default: "30s" },
        "log-level": { ...text, default: "info" },
      },
    });
  } catch (error) {
    throw new AppError("invalid", "cannot start k8s-apiserver-proxy: unknown or incomplete flag", { cause: error });
  }
}

function parseListen(value: string): ProxyOptions["listen"] {
  const target = splitHostPort(value);
  if (target === undefined) throw invalid("--listen", `${value} is not address:port`);
  return target.host === "" ? { port: target.port } : target;
}

function parseRefresh(value: string): number {
  const milliseconds = parseMs(value);
  if (milliseconds === undefined) throw invalid("--refresh-interval", `${value} is not a duration such as 30s`);
  return milliseconds === 0 ? 0 : Math.max(milliseconds, minRefreshMs);
}

function invalid(field: string, reason: string): AppError {
  return new AppError("invalid", `cannot start k8s-apiserver-proxy: ${field}: ${reason}`, { field });
}
