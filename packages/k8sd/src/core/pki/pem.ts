export function pemEncode(label: string, body: Buffer): string {
  const lines = body.toString("base64").match(/.{1,64}/g) ?? [];
  return `-----BEGIN ${label}-----\n${lines.join("\n")}\n-----END ${label}-----\n`;
}

const beginning = /-----BEGIN (?:[A-Z\d]+ )*?(PRIVATE KEY|PUBLIC KEY|CERTIFICATE REQUEST|CERTIFICATE)-----/;

/**
 * The reason why a text contains no PEM of the wanted kind. The most frequent mistake is the name of a file instead of its content.
 * @param what "is not a private key", "contains no certificate"
 */
export function missingPem(text: string, what: string): string {
  if (/^\s*[~.]{0,2}\/\S+\s*$/.test(text)) return "it is the name of a file, not its content";
  const found = beginning.exec(text)?.[1]?.toLowerCase();
  if (found === undefined) return `it ${what} in PEM form`;
  if (!text.includes("-----END ")) return "its end is missing";
  return what.endsWith(found) ? `it ${what} in PEM form` : `it ${what} but a ${found}`;
}

/** The contents of all blocks with this label, in order. Text between blocks is ignored. */
export function pemDecode(label: string, text: string): readonly Buffer[] {
  const block = new RegExp(`-----BEGIN ${label}-----([^-]*)-----END ${label}-----`, "g");
  return [...text.matchAll(block)].map((match) => Buffer.from((match[1] ?? "").replace(/\s/g, ""), "base64"));
}
