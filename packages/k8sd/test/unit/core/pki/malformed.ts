import { pemDecode, pemEncode } from "../../../../src/core/pki/pem.ts";

const labels = ["CERTIFICATE", "CERTIFICATE REQUEST", "EC PRIVATE KEY", "PUBLIC KEY", "X509 CRL"] as const;

/** Breaks PEM texts in ways that depend only on the random numbers. @param others pieces of them replace parts */
export function createBreaker(random: () => number, others: readonly string[]): (pem: string) => string {
  const integer = (limit: number): number => Math.floor(random() * limit);
  const pick = <T>(list: readonly T[]): T => list[integer(list.length)] as T;
  const bytes = (length: number): Buffer => Buffer.from(Array.from({ length }, () => integer(256)));
  const blocksOf = (pem: string) =>
    labels.flatMap((label) => pemDecode(label, pem).map((der) => ({ label, der }) as const));
  const pieces = others.flatMap(blocksOf);

  function brokenDer(der: Buffer): Buffer {
    const at = integer(der.length);
    const end = at + 1 + integer(12);
    const [before, after] = [der.subarray(0, at), der.subarray(end)];
    const foreign = pick(pieces).der;
    switch (integer(7)) {
      case 0:
        return before;
      case 1:
        return Buffer.concat([before, after]);
      case 2:
        return Buffer.concat([before, der.subarray(at, end), der.subarray(at)]);
      case 3:
        return Buffer.concat([before, foreign.subarray(at, end), after]);
      case 4:
        return Buffer.concat([der, bytes(1 + integer(4))]);
      case 5:
        return Buffer.concat([before, Buffer.of(pick([0, 0x7f, 0x80, 0x84, 0xff])), der.subarray(at + 1)]);
      default:
        return Buffer.concat([before, bytes(end - at), after]);
    }
  }

  function brokenText(pem: string): string {
    const lines = pem.split("\n");
    const at = integer(lines.length);
    switch (integer(6)) {
      case 0:
        return lines.toSpliced(at, 1).join("\n");
      case 1:
        return lines.toSpliced(at, 0, lines[at] ?? "").join("\n");
      case 2:
        return pem.replaceAll(/(BEGIN|END) [A-Z0-9 ]+/g, `$1 ${pick(labels)}`);
      case 3:
        return pem.slice(0, integer(pem.length));
      case 4:
        return pem.repeat(1 + integer(40));
      default:
        return pem.replaceAll("\n", pick(["\0", "", "\\n", "\n-----\n"]));
    }
  }

  return (pem) => {
    if (random() < 0.2) return brokenText(pem);
    const blocks = blocksOf(pem);
    const broken = integer(blocks.length);
    return blocks.map(({ label, der }, index) => pemEncode(label, index === broken ? brokenDer(der) : der)).join("");
  };
}
