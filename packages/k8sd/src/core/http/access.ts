import { createHash, timingSafeEqual, type X509Certificate } from "node:crypto";
import type { IncomingMessage } from "node:http";
import { TLSSocket } from "node:tls";
import { type AccessRule, bounds } from "@k8sd/api-types";
import { normalizeAddress } from "@k8sd/lib/address.ts";
import { errorText } from "@k8sd/lib/app-error.ts";
import { assertNever } from "@k8sd/lib/assert-never.ts";
import { keyFingerprint } from "../pki/keys.ts";
import type { Caller } from "./endpoint.ts";
import { HttpError } from "./errors.ts";
import type { Gatekeeper } from "./gatekeeper.ts";

export type Transport = "unix" | "tls";

/** Workers may only read what every node knows, because they run the workloads of others. */
export type Trust = "all" | "worker" | "none";

/**
 * The trust in a client. On the socket, the file's mode decides who can connect. On the network, the client must use this node's
 * own address and have a member's key, which the TLS handshake proved. No CA is trusted.
 */
export function trustIn(incoming: IncomingMessage, transport: Transport, gatekeeper: Gatekeeper, now: number): Trust {
  if (transport === "unix") return "all";
  const { address: own, isPublic } = gatekeeper.identity();
  // Behind a router, clients may still use a former public address.
  if (own === "" || (!isPublic && withoutZone(hostOf(incoming)) !== withoutZone(own))) return "none";
  const certificate = certificateOf(incoming);
  if (certificate === undefined) return "none";
  if (now < certificate.validFromDate.getTime() || certificate.validToDate.getTime() < now) return "none";
  const key = keyFingerprint(certificate.publicKey);
  if (gatekeeper.trustedKeys().has(key)) return "all";
  return gatekeeper.workerKeys().has(key) ? "worker" : "none";
}

function certificateOf(incoming: IncomingMessage): X509Certificate | undefined {
  return incoming.socket instanceof TLSSocket ? incoming.socket.getPeerX509Certificate() : undefined;
}

/** Throws when the client may not use the endpoint. Header tokens are required on the socket too. */
export async function checkAccess(
  rule: AccessRule,
  caller: { readonly trust: Trust; readonly incoming: IncomingMessage },
  gatekeeper: Gatekeeper,
  signal: AbortSignal,
): Promise<void> {
  switch (rule) {
    case "anyone":
      return;
    case "trusted":
      return requireTrust(caller.trust);
    case "member":
      if (caller.trust !== "worker") requireTrust(caller.trust);
      return;
    case "trusted-control-plane":
      requireTrust(caller.trust);
      return refuseOnWorker(gatekeeper);
    case "monitoring":
      refuseOnWorker(gatekeeper);
      if (caller.trust !== "all") await checkMonitor(caller.incoming, gatekeeper, signal);
      return;
    case "capi-auth-token":
    case "node-token":
      return checkHeaderToken(rule, caller.incoming, gatekeeper, signal);
    default:
      return assertNever(rule);
  }
}

/** The size of the body that k8sd reads from a client that `checkAccess` has let through. */
export function bodyLimit(rule: AccessRule, trust: Trust): number {
  if (trust === "all" || (rule !== "anyone" && rule !== "member")) return bounds.bodyBytes;
  return trust === "worker" ? bounds.workerBodyBytes : bounds.strangerBodyBytes;
}

/** The client of an allowed request, for the audit log. */
export function callerOf(rule: AccessRule, incoming: IncomingMessage, transport: Transport): Caller {
  const source = transport === "unix" ? "unix" : normalizeAddress(incoming.socket.remoteAddress ?? "unknown");
  switch (rule) {
    case "anyone": {
      const certificate = certificateOf(incoming);
      const shown = certificate && { key: keyFingerprint(certificate.publicKey), names: dnsNamesOf(certificate) };
      const serverName = incoming.socket instanceof TLSSocket && incoming.socket.servername;
      return { actor: "anyone", source, ...shown, ...(serverName ? { serverName } : {}) };
    }
    case "trusted":
    case "member":
    case "trusted-control-plane":
      return { actor: transport === "unix" ? "root" : "member", source };
    case "monitoring":
    case "capi-auth-token":
    case "node-token":
      return { actor: rule, source };
    default:
      return assertNever(rule);
  }
}

/** As Node lists them: what could be mistaken for a separator is in quotes, and is no name of a host. */
function dnsNamesOf({ subjectAltName = "" }: X509Certificate): readonly string[] {
  return subjectAltName.split(", ").flatMap((entry) => /^DNS:([^"]+)$/.exec(entry)?.[1] ?? []);
}

function requireTrust(trust: Trust): void {
  if (trust !== "all") throw new HttpError(403);
}

function refuseOnWorker(gatekeeper: Gatekeeper): void {
  let worker: boolean;
  try {
    worker = gatekeeper.isWorker();
  } catch (error) {
    throw new HttpError(500, `failed to check if node is a worker: ${errorText(error)}`, { cause: error });
  }
  if (worker) throw new HttpError(403, "this action is restricted on workers");
}

const readFailure = {
  "capi-auth-token": "check CAPI auth token database transaction failed",
  "node-token": "failed to read node access token",
};

async function checkHeaderToken(
  header: "capi-auth-token" | "node-token",
  incoming: IncomingMessage,
  gatekeeper: Gatekeeper,
  signal: AbortSignal,
): Promise<void> {
  const presented = incoming.headers[header];
  if (typeof presented !== "string" || presented === "") throw new HttpError(401, `missing header "${header}"`);
  let expected: Uint8Array | undefined;
  try {
    expected = await gatekeeper.headerTokenHash(header, signal);
  } catch (error) {
    throw new HttpError(500, `${readFailure[header]}: ${errorText(error)}`, { cause: error });
  }
  const actual = createHash("sha256").update(presented).digest();
  if (expected?.length !== actual.length || !timingSafeEqual(expected, actual)) {
    throw new HttpError(401, "invalid token");
  }
}

/** The group that may read kube-apiserver's metrics in Kubernetes may read k8sd's too. */
const monitors = "system:monitoring";

/** Accepts the tokens that kube-apiserver's webhook accepts. */
async function checkMonitor(incoming: IncomingMessage, gatekeeper: Gatekeeper, signal: AbortSignal): Promise<void> {
  const token = /^Bearer (.+)$/i.exec(incoming.headers.authorization ?? "")?.[1];
  if (token === undefined) throw new HttpError(401, "missing bearer token");
  const user = await gatekeeper.checkToken(token, signal);
  if (user === undefined) throw new HttpError(401, "invalid token");
  if (!user.groups.includes(monitors)) throw new HttpError(403, `${user.username} is not in the group ${monitors}`);
}

/** The Host header as sent; app.ts replaces `headers.host`. */
function hostOf(incoming: IncomingMessage): string {
  const at = incoming.rawHeaders.findIndex((name, index) => index % 2 === 0 && name.toLowerCase() === "host");
  return at === -1 ? "" : (incoming.rawHeaders[at + 1] ?? "");
}

/** `[fe80::1%eth0]:6400` → `[fe80::1]:6400` */
function withoutZone(address: string): string {
  return address.replace(/%[^\]]*/, "");
}
