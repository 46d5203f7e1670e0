import { z } from "zod";

/** Limits for requests: far above real use, and small enough to protect the memory. */
export const bounds = {
  bodyBytes: 4 * 1024 * 1024,
  /** For endpoints that anyone can call, unless the client is a control plane or root. */
  strangerBodyBytes: 64 * 1024,
  workerBodyBytes: 256 * 1024,
  /** A DNS name (RFC 1035). */
  name: 253,
  /** An address, path, token or CIDR. */
  text: 4096,
  /** A certificate chain or key. */
  pem: 64 * 1024,
  /** A file in `extra-node-config-files`, or the configuration of a join. */
  document: 1024 * 1024,
  list: 1024,
  map: 1024,
} as const;

export const text = z.string().max(bounds.text);
/** The node itself refuses longer names than Kubernetes allows, with a better message. */
export const name = z.string().max(bounds.text);
export const pem = z.string().max(bounds.pem);
export const document = z.string().max(bounds.document);
export const textList = z.array(text).max(bounds.list);
/** libp2p's peer ID of an Ed25519 key. */
export const meshPeer = z.string().regex(/^12D3KooW[1-9A-HJ-NP-Za-km-z]{44}$/, "must be the peer ID of an Ed25519 key");

/** Clients in Go send their largest duration, 2^63 - 1, for "no limit". As a number, it would be rounded up to 2^63. */
const longest = 2 ** 63 - 1024;

/** Go's time.Duration: whole nanoseconds, up to 292 years. A number is exact enough, also above 2^53 (104 days). */
export const nanoseconds = z
  .preprocess(
    (value: number | bigint) =>
      typeof value === "bigint" ? (value < 2n ** 63n ? Math.min(Number(value), longest) : Number(value)) : value,
    z
      .number()
      .min(0)
      .lt(2 ** 63)
      .refine(Number.isInteger, "must be whole nanoseconds"),
  )
  .meta({ type: "integer", format: "int64", minimum: 0, description: "nanoseconds" });

/** Go's int64, as a bigint, because seeds exceed the safe integers of JavaScript. */
export const int64 = z
  .union([z.bigint(), z.int()])
  .transform((value) => BigInt(value))
  .pipe(
    z
      .bigint()
      .min(-(2n ** 63n))
      .max(2n ** 63n - 1n),
  )
  .meta({ type: "integer", format: "int64" });

export function mapOf<V extends z.ZodType>(value: V) {
  return z
    .record(z.string().max(bounds.text), value)
    .refine((map) => Object.keys(map).length <= bounds.map, `must have at most ${bounds.map} entries`);
}

/** Certificate signing requests of a worker, by the certificate's name. */
export const certificateRequests = z
  .record(z.string().max(64), pem)
  .refine((map) => Object.keys(map).length <= 8, "must have at most 8 entries");

/** Arguments of a program; null removes an argument. */
export const flagMap = mapOf(text.nullable());

/** An object with any content, for containerd's TOML. */
export const anyMap = mapOf(z.json());

export const timestamp = z.iso.datetime({ offset: true });

/** `{}` on the wire. */
export const empty = z.object({});
export type Empty = Record<string, never>;
