import { AppError } from "@k8sd/lib/app-error.ts";

export interface ObjectList {
  readonly objects: readonly { readonly key: string; readonly bytes: number }[];
  /** Continuation token of the next page. */
  readonly next: string | undefined;
}

/** The children of an element, by their names. */
type Element = Readonly<Record<string, unknown>>;

/** Parses the response of ListObjectsV2. */
export async function parseList(xml: Buffer): Promise<ObjectList> {
  const list = await rootOf(xml);
  const objects = childrenOf(list, "Contents").map((entry) => ({
    key: textOf(entry, "Key") ?? "",
    bytes: Number(textOf(entry, "Size") ?? 0),
  }));
  return { objects, next: textOf(list, "IsTruncated") === "true" ? textOf(list, "NextContinuationToken") : undefined };
}

/** Parses the response of ListMultipartUploads. */
export async function parseUploads(xml: Buffer): Promise<readonly { readonly key: string; readonly id: string }[]> {
  return childrenOf(await rootOf(xml), "Upload").map((entry) => ({
    key: textOf(entry, "Key") ?? "",
    id: textOf(entry, "UploadId") ?? "",
  }));
}

/** Parses the response of CreateMultipartUpload. */
export async function parseUploadId(xml: Buffer): Promise<string | undefined> {
  return textOf(await rootOf(xml), "UploadId");
}

/** Parses an error response. A proxy's error page has neither field. */
export async function parseError(xml: Buffer): Promise<Readonly<Record<"code" | "message", string | undefined>>> {
  const root = await rootOf(xml).catch((): Element => ({}));
  // Some stores wrap the error in <ErrorResponse>.
  const [error = root] = childrenOf(root, "Error");
  return { code: textOf(error, "Code"), message: textOf(error, "Message") };
}

/** The request of CompleteMultipartUpload, from the ETags of all parts. */
export async function completionOf(tags: readonly string[]): Promise<string> {
  const { XMLBuilder } = await import("fast-xml-parser");
  const Part = tags.map((ETag, index) => ({ PartNumber: index + 1, ETag }));
  return new XMLBuilder().build({ CompleteMultipartUpload: { Part } });
}

async function rootOf(xml: Buffer): Promise<Element> {
  const { XMLParser } = await import("fast-xml-parser");
  const parser = new XMLParser({
    // Keys and tokens are text, also "007" and " a".
    parseTagValue: false,
    trimValues: false,
    // Decodes numeric character references too, which stores written in Go send for quotes.
    htmlEntities: true,
    ignoreDeclaration: true,
    ignorePiTags: true,
  });
  try {
    return Object.values(parser.parse(xml) as Element).find(isElement) ?? {};
  } catch (cause) {
    throw new AppError("unavailable", "cannot read the store's response: it is not valid XML", {
      cause,
      remedy: "Check the address of the store.",
    });
  }
}

function childrenOf(parent: Element, name: string): readonly Element[] {
  return [parent[name]].flat().filter(isElement);
}

function textOf(parent: Element, name: string): string | undefined {
  const text = parent[name];
  return typeof text === "string" && text !== "" ? text : undefined;
}

function isElement(value: unknown): value is Element {
  return typeof value === "object" && value !== null;
}
