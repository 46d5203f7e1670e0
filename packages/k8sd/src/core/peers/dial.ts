import { connect, type TLSSocket } from "node:tls";
import { splitHostPort } from "@k8sd/lib/address.ts";
import { AppError, errorCode, errorText } from "@k8sd/lib/app-error.ts";
import { sleep } from "@k8sd/lib/wait.ts";
import type { Targets } from "../ledger/member-addresses.ts";
import { serverNameFor } from "../pki/api-certificate.ts";
import { constantTimeEqual, fingerprintOf } from "../pki/fingerprint.ts";
import type { PemPair } from "../pki/supplied.ts";

/** The targets are control planes. */
export interface DialOptions extends Targets {
  /** SHA-256 of the certificate that all control planes use (DER), lower case hex. */
  readonly fingerprint: string;
  /** The client certificate with the node's key. */
  readonly identity: PemPair;
}

/** Even a distant machine accepts a connection within a second. */
const connectMs = 5_000;
/** Long, because a control plane may be busy with a hundred joining nodes, and retries would add to its load. */
const handshakeMs = 20_000;
/** Enough for the own address of a control plane in the same network to win. */
const headStartMs = 250;

/** @returns a function that connects to any of the control planes that are not excluded */
export function createDialer({ addresses, fallbacks = [], fingerprint, identity }: DialOptions) {
  /** Connects to a server and verifies its certificate's fingerprint before sending anything. */
  function dial(address: string, signal: AbortSignal): Promise<TLSSocket> {
    const { promise, resolve, reject } = Promise.withResolvers<TLSSocket>();
    const target = splitHostPort(address);
    if (!target?.host) return Promise.reject(new Error("it is not a host:port"));
    let limitMs = connectMs;
    const socket = connect({
      ...target,
      servername: serverNameFor(fingerprint),
      cert: identity.certificate,
      key: identity.key,
      // The fingerprint identifies the server, not an authority.
      rejectUnauthorized: false,
      minVersion: "TLSv1.2",
      ALPNProtocols: ["http/1.1"],
    });
    const fail = (error: Error): void => {
      socket.destroy();
      reject(error);
    };
    const onLimit = (): void => fail(new Error(`no answer within ${limitMs / 1000} s`));
    const onAbort = (): void => fail(signal.reason);
    let limit = setTimeout(onLimit, limitMs);
    signal.addEventListener("abort", onAbort, { once: true });
    if (signal.aborted) onAbort();
    socket.once("error", fail);
    socket.once("connect", () => {
      clearTimeout(limit);
      limitMs = handshakeMs;
      limit = setTimeout(onLimit, limitMs);
    });
    socket.once("secureConnect", () => {
      const certificate = socket.getPeerX509Certificate();
      if (certificate !== undefined && constantTimeEqual(fingerprintOf(certificate), fingerprint)) resolve(socket);
      else fail(new WrongCluster());
    });
    const settled = (): void => {
      clearTimeout(limit);
      signal.removeEventListener("abort", onAbort);
    };
    promise.then(settled, settled);
    return promise;
  }

  /** Connects to all addresses in parallel, to the fallbacks a moment later, and keeps the first valid connection. */
  return async function dialAny(excluded: ReadonlySet<string>, signal: AbortSignal) {
    const over = new AbortController();
    const both = AbortSignal.any([signal, over.signal]);
    const left = (all: readonly string[]) => all.filter((address) => !excluded.has(address));
    const connectTo = async (address: string) => ({ address, socket: await dial(address, both) });
    const early = left(addresses).map(connectTo);
    const late = left(fallbacks).map(async (address) => {
      await Promise.race([sleep(headStartMs, both), Promise.allSettled(early)]);
      return connectTo(address);
    });
    const attempts = [...early, ...late];
    try {
      const first = await Promise.any(attempts);
      for (const attempt of attempts) {
        void attempt.then(
          ({ socket }) => socket !== first.socket && socket.destroy(),
          () => {
            // The first connection is enough.
          },
        );
      }
      return first;
    } catch (error) {
      signal.throwIfAborted();
      const reasons = error instanceof AggregateError ? error.errors : [error];
      throw unreachable(left([...addresses, ...fallbacks]), reasons);
    } finally {
      over.abort(new Error("another one was faster"));
    }
  };
}

class WrongCluster extends Error {
  constructor() {
    super("its certificate differs from the one in the token");
  }
}

export function unreachable(addresses: readonly string[], reasons: readonly unknown[]): AppError {
  const list = addresses.map((address, index) => `${address}: ${errorText(reasons[index] ?? "not tried")}`).join("; ");
  const others = reasons.filter((reason) => !(reason instanceof WrongCluster));
  if (addresses.length > 0 && reasons.length > 0 && others.length === 0) {
    return new AppError("unauthorized", `cannot trust any control plane of the token: ${list}`, {
      remedy: "Create a new token on the cluster that this node should join.",
    });
  }
  const refuses = reasons.length > 0 && reasons.every((reason) => errorCode(reason) === "ECONNREFUSED");
  return new AppError(
    "unavailable",
    `cannot reach a control plane: ${addresses.length === 0 ? "none is known" : list}`,
    {
      details: { unreachable: true },
      remedy: refuses
        ? "These machines answer, but k8sd does not run on them: start it there."
        : "Check the network and the firewall between this node and these addresses.",
    },
  );
}
