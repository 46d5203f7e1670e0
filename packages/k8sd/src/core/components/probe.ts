import * as http from "node:http";
import * as https from "node:https";
import { hostPort } from "@k8sd/lib/address.ts";
import { poll } from "@k8sd/lib/wait.ts";
import type { ServiceSpec } from "../host/services/service-manager.ts";
import type { NodeSpec } from "./component.ts";
import { effectiveArgument } from "./service.ts";

export interface ProbeOptions {
  readonly url: string;
  readonly signal: AbortSignal;
  readonly tls?: {
    /** Undefined disables verification. Only for self-signed certificates on loopback. */
    readonly ca: string | undefined;
    readonly cert?: string;
    readonly key?: string;
  };
  /** Characters of the longest answer; default 64 Ki. */
  readonly largestAnswer?: number;
}

/** Programs that are starting often accept a connection and then do not answer. */
const answerMs = 3000;
/** Health endpoints answer with a few lines. */
const longestHealth = 64 * 1024;

/** Sends a GET request with a deadline and a size limit, on a connection of its own. */
export function probe(options: ProbeOptions): Promise<{ status: number; body: string }> {
  const { url, tls, largestAnswer = longestHealth } = options;
  const signal = AbortSignal.any([options.signal, AbortSignal.timeout(answerMs)]);
  return new Promise((resolve, reject) => {
    const request =
      tls === undefined
        ? http.get(url, { signal, agent: false })
        : https.get(url, { signal, agent: false, ...tls, rejectUnauthorized: tls.ca !== undefined });
    request.on("error", (error) => {
      reject(signal.aborted && !options.signal.aborted ? new Error(`no answer within ${answerMs / 1000} s`) : error);
    });
    request.on("response", (response) => {
      let body = "";
      response.setEncoding("utf8");
      response.on("data", (part: string) => {
        body += part;
        if (body.length > largestAnswer) response.destroy(new Error("the answer is too long"));
      });
      response.on("error", reject);
      response.on("end", () => resolve({ status: response.statusCode ?? 0, body }));
    });
  });
}

/** Returns true for status 200; otherwise throws the endpoint's explanation. */
export async function healthy(options: ProbeOptions): Promise<true> {
  const { status, body } = await probe(options);
  if (status === 200) return true;
  const failing = body.split("\n").filter((line) => line.startsWith("[-]"));
  const details = failing.length > 0 ? failing.join(", ") : body.trim().slice(0, 300);
  throw new Error(`${options.url} answered ${status}: ${details}`);
}

/** Programs answer within seconds of their start, and much later when all start at once on a small machine. */
export const readyMs = 60_000;

export interface HealthEndpoint {
  readonly scheme: "http" | "https";
  /** Flag with the listener's address. */
  readonly host: string;
  /** Flag with the listener's port, and its default. */
  readonly port: readonly [flag: string, otherwise: string];
}

/** Waits for `/healthz` of a program on loopback with a self-signed certificate. */
export async function whenHealthy(
  node: NodeSpec,
  service: ServiceSpec,
  endpoint: HealthEndpoint,
  signal: AbortSignal,
): Promise<void> {
  const port = effectiveArgument(service, endpoint.port[0], endpoint.port[1]);
  // The user has disabled the endpoint.
  if (port === "0") return;
  const host = reachedAt(effectiveArgument(service, endpoint.host, ""), node.loopback);
  const url = `${endpoint.scheme}://${hostPort(host, port)}/healthz`;
  await poll(
    (abort) => healthy({ url, signal: abort, ...(endpoint.scheme === "https" ? { tls: { ca: undefined } } : {}) }),
    { what: `see ${service.name} ready`, deadlineMs: readyMs, signal, remedy: `Look at the log of ${service.name}.` },
  );
}

/**
 * The address for connections to a program on this node that listens on `host`. An empty host or wildcard means all
 * addresses.
 */
export function reachedAt(host: string, loopback: string): string {
  return ["", "0.0.0.0", "::"].includes(host) ? loopback : host;
}
