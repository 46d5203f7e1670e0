import { createHash } from "node:crypto";
import type { TLSSocket } from "node:tls";
import { proveToken, tokenHash } from "@k8sd/lib/token-proof.ts";
import { readText } from "../client/transport.ts";
import { CliError, messageOf } from "../terminal/cli-error.ts";

export interface Exchange {
  readonly host: string;
  readonly port: number;
  /** Of `k8s add-node`. */
  readonly token: string;
  /** The beginning of the certificate's fingerprint; "" when it is not known. */
  readonly check: string;
  readonly name: string;
  readonly role: "control-plane" | "worker";
}

/** Nobody listens at the address, or the cluster cannot answer at the moment. */
export class UnreachableClusterError extends CliError {}

/** Exit codes of `microk8s join`. */
const codes = { certificate: 4, answer: 5, refused: 6 } as const;
const connectMs = 15_000;

/**
 * Exchanges a token of `k8s add-node` for a join token. Both sides prove that they know the token, so it never leaves this
 * machine, and another server cannot answer, even when CHECK is not known.
 */
export async function exchangeToken(exchange: Exchange, signal: AbortSignal): Promise<string> {
  const { host, port, token, check, name, role } = exchange;
  const socket = await connect(exchange, signal);
  try {
    const certificate = createHash("sha256").update(socket.getPeerCertificate().raw).digest("hex");
    if (!certificate.startsWith(check)) {
      const reason = `Joining cluster failed. Could not verify the identity of ${host}.`;
      const remedy = "Use '--skip-verify' to skip the comparison of its certificate with CHECK.";
      throw new CliError(`${reason} ${remedy}\n`, { exitCode: codes.certificate });
    }
    const hash = tokenHash(token);
    const proof = proveToken(hash, certificate, ["join", name, role]);
    const body = JSON.stringify({ hostname: name, port: String(port), worker: role === "worker", proof });
    const { status, answer } = await post(socket, body, signal);
    if (status !== 200) {
      const reason = typeof answer.error === "string" ? ` ${answer.error}` : "";
      const text = `Connection failed.${reason} (${status}).\n`;
      const options = { exitCode: codes.refused };
      throw status === 503 ? new UnreachableClusterError(text, options) : new CliError(text, options);
    }
    const { join_token: joinToken } = answer;
    if (typeof joinToken !== "string" || answer.proof !== proveToken(hash, certificate, ["joined", joinToken])) {
      const reason = `Joining cluster failed. ${host} does not know the token: it is not the node that created it.`;
      throw new CliError(`${reason}\n`, { exitCode: codes.certificate });
    }
    return joinToken;
  } finally {
    socket.destroy();
  }
}

function connect({ host, port }: Exchange, signal: AbortSignal): Promise<TLSSocket> {
  const { connect: connectTls } = process.getBuiltinModule("node:tls");
  const { promise, resolve, reject } = Promise.withResolvers<TLSSocket>();
  // The certificate is compared with CHECK, and proofs are only good for this certificate.
  const socket = connectTls({ host, port, rejectUnauthorized: false, ALPNProtocols: ["http/1.1"] });
  const abort = () => socket.destroy(new Error("no answer in time"));
  const deadline = setTimeout(abort, connectMs);
  signal.addEventListener("abort", abort, { once: true });
  let isConnected = false;
  socket.once("connect", () => {
    isConnected = true;
  });
  socket.once("secureConnect", () => resolve(socket));
  socket.on("error", (error) => {
    const reason = messageOf(error);
    if (isConnected) {
      const text = `Peer node verification failed (${reason}).\n`;
      return reject(new CliError(text, { cause: error, exitCode: codes.certificate }));
    }
    const remedy = `Its port ${port} is open while a token of 'k8s add-node' is valid there.`;
    reject(new UnreachableClusterError(`Cannot reach the control plane: ${reason}. ${remedy}\n`, { cause: error }));
  });
  return promise.finally(() => {
    clearTimeout(deadline);
    signal.removeEventListener("abort", abort);
  });
}

async function post(socket: TLSSocket, body: string, signal: AbortSignal) {
  const { request } = process.getBuiltinModule("node:http");
  const { promise, resolve, reject } = Promise.withResolvers<import("node:http").IncomingMessage>();
  const headers = { "content-type": "application/json", "content-length": String(Buffer.byteLength(body)) };
  request({ createConnection: () => socket, method: "POST", path: "/cluster/api/v2.0/join", headers, signal })
    .on("response", resolve)
    .on("error", reject)
    .end(body);
  try {
    const response = await promise;
    const answer: unknown = JSON.parse(await readText(response, signal));
    return { status: response.statusCode ?? 0, answer: { ...Object(answer) } as Readonly<Record<string, unknown>> };
  } catch (error) {
    throw new CliError(`Connecting to cluster failed with ${messageOf(error)}.\n`, {
      cause: error,
      exitCode: codes.answer,
    });
  }
}
