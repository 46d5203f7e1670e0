/** Parses responses of an S3-compatible store. Regular expressions are enough: all names in them are our own. */
export interface ObjectList {
  readonly objects: readonly { readonly key: string; readonly bytes: number }[];
  /** Continuation token of the next page. */
  readonly next: string | undefined;
}

/** Parses the response of ListObjectsV2. */
export function parseList(xml: string): ObjectList {
  const objects = [...xml.matchAll(/<Contents>(.*?)<\/Contents>/gs)].map(([, entry = ""]) => ({
    key: textOf(entry, "Key") ?? "",
    bytes: Number(textOf(entry, "Size") ?? 0),
  }));
  return { objects, next: textOf(xml, "IsTruncated") === "true" ? textOf(xml, "NextContinuationToken") : undefined };
}

/** Parses the response of ListMultipartUploads. */
export function parseUploads(xml: string): readonly { readonly key: string; readonly id: string }[] {
  return [...xml.matchAll(/<Upload>(.*?)<\/Upload>/gs)].map(([, entry = ""]) => ({
    key: textOf(entry, "Key") ?? "",
    id: textOf(entry, "UploadId") ?? "",
  }));
}

export function textOf(xml: string, tag: string): string | undefined {
  const text = new RegExp(`<${tag}>([^<]*)</${tag}>`).exec(xml)?.[1];
  return text === undefined || text === "" ? undefined : unescaped(text);
}

export function escaped(text: string): string {
  return text.replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll('"', "&quot;");
}

function unescaped(text: string): string {
  const entities: Readonly<Record<string, string>> = { amp: "&", lt: "<", gt: ">", quot: '"', apos: "'" };
  return text.replaceAll(/&(?:#(\d+)|(\w+));/g, (whole, code?: string, name = "") =>
    code === undefined ? (entities[name] ?? whole) : String.fromCodePoint(Number(code)),
  );
}
