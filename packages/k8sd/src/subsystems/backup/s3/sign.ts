import type { OutgoingHttpHeaders } from "node:http";

export interface S3Credentials {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
}

export interface S3Request {
  readonly method: "GET" | "PUT" | "POST" | "DELETE";
  readonly host: string;
  /** Bucket and key, not encoded. */
  readonly path: string;
  readonly query: Readonly<Record<string, string>>;
  /** Additional headers, with lower-case names. */
  readonly headers: Readonly<Record<string, string>>;
  /** SHA-256 of the body, hexadecimal. */
  readonly bodyHash: string;
}

/** The encoded path and all headers of a request, signed with AWS Signature Version 4. */
export async function signed(
  request: S3Request,
  credentials: S3Credentials,
  region: string,
  now: Date,
): Promise<{ readonly path: string; readonly headers: OutgoingHttpHeaders }> {
  const { default: aws4 } = await import("aws4");
  const query = Object.entries(request.query).map(([name, value]) => `${encoded(name)}=${encoded(value)}`);
  const path = request.path.split("/").map(encoded).join("/") + (query.length > 0 ? `?${query.sort().join("&")}` : "");
  const unsigned = {
    service: "s3",
    region,
    method: request.method,
    path,
    headers: {
      ...request.headers,
      host: request.host,
      "x-amz-content-sha256": request.bodyHash,
      "x-amz-date": now.toISOString().replaceAll(/[-:]|\.\d+/g, ""),
    },
    extraHeadersToInclude: { range: true },
  };
  return { path, headers: aws4.sign(unsigned, credentials).headers ?? {} };
}

/** Encodes everything except RFC 3986's unreserved characters; encodeURIComponent leaves out five more. */
function encoded(text: string): string {
  return encodeURIComponent(text).replaceAll(
    /[!'()*]/g,
    (character) => `%${character.charCodeAt(0).toString(16).toUpperCase()}`,
  );
}
