import { AppError } from "@k8sd/lib/app-error.ts";
import type { Role } from "../components/component.ts";
import { allOf, type Targets } from "./member-addresses.ts";

/** The content of a join token, which only the joining node reads. Its targets are the control planes. */
export interface DecodedJoinToken extends Targets {
  readonly role: Role;
  readonly secret: string;
  /** SHA-256 of the cluster certificate (DER), lower case hex. Only servers with this certificate get the secret. */
  readonly fingerprint: string;
}

/** Distinguishes workers' tokens from those of control planes. */
const workerMark = "m!!";
const maxTokenLength = 64 * 1024;
const maxAddresses = 256;

/** Base64 of JSON with a fixed order of keys. `join_addresses` has the public addresses too, for programs that know only this key. */
export function encodeJoinToken({ role, secret, fingerprint, ...targets }: DecodedJoinToken): string {
  const addresses = allOf(targets);
  const content =
    role === "worker"
      ? { token: "", secret, join_addresses: addresses, fingerprint, _: workerMark }
      : { secret, fingerprint, join_addresses: addresses };
  return Buffer.from(JSON.stringify({ ...content, public_addresses: targets.fallbacks }), "utf8").toString("base64");
}

export function decodeJoinToken(text: string): DecodedJoinToken {
  // Mails and terminals break long lines. A shell turns the byte-order mark of a UTF-16 file into replacement characters.
  const content = contentOf(text.replace(/^\uFFFD+|\s/g, ""));
  const { secret, fingerprint, join_addresses: addresses } = content;
  if (typeof secret !== "string" || secret === "") throw unreadable("it contains no secret");
  if (typeof fingerprint !== "string" || !/^[\da-f]{64}$/.test(fingerprint)) {
    throw unreadable("it contains no fingerprint of the cluster's certificate");
  }
  if (!Array.isArray(addresses) || addresses.length === 0) throw unreadable("empty list of control plane addresses");
  if (addresses.length > maxAddresses || addresses.some((address) => typeof address !== "string")) {
    throw unreadable("its list of control plane addresses is not valid");
  }
  const role = content._ === workerMark ? "worker" : "control-plane";
  const all = [...new Set(addresses as string[])];
  const fallbacks = all.filter(
    (each) => Array.isArray(content.public_addresses) && content.public_addresses.includes(each),
  );
  const own = all.filter((each) => !fallbacks.includes(each));
  return { role, secret, fingerprint, addresses: own, ...(fallbacks.length > 0 && { fallbacks }) };
}

/** False for invalid tokens too. */
export function isWorkerToken(text: string): boolean {
  try {
    return decodeJoinToken(text).role === "worker";
  } catch {
    // The error is reported where the token is used.
    return false;
  }
}

function contentOf(text: string): Readonly<Record<string, unknown>> {
  if (text === "") throw unreadable("it is empty");
  if (text.length > maxTokenLength) throw unreadable("it is too long");
  // Buffer.from ignores invalid characters, so a damaged token would only fail later.
  if (!/^[A-Za-z\d+/]+={0,2}$/.test(text)) throw unreadable("it is not base64: a part may be missing");
  let content: unknown;
  try {
    content = JSON.parse(Buffer.from(text, "base64").toString("utf8"));
  } catch {
    // The parser's message is left out, because it could quote a part of the secret.
    throw unreadable("its content is not valid: a part may be missing");
  }
  if (typeof content !== "object" || content === null) throw unreadable("its content is not valid");
  return content as Record<string, unknown>;
}

function unreadable(reason: string): AppError {
  return new AppError("invalid", `cannot read the join token: ${reason}`, {
    field: "token",
    remedy: "Copy the whole token that 'k8s get-join-token' printed on a control plane.",
  });
}
