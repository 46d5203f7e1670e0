import { issuedRows, readPair } from "../../core/node/own-certificates.ts";
import type { LocalNode } from "../../core/node/record.ts";
import { readFacts } from "../../core/pki/certificate-facts.ts";
import { renewalTime } from "../../core/pki/lifetimes.ts";

const dayMs = 86_400_000;
const months = ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];

/** `Jan 02, 2006 15:04 UTC` */
export function dateText(date: Date): string {
  const [day = "", time = ""] = date.toISOString().split("T");
  const [year, month, ofMonth] = day.split("-");
  return `${months[Number(month) - 1]} ${ofMonth}, ${year} ${time.slice(0, 5)} UTC`;
}

/** The node's certificates, and when k8sd renews them. */
export async function certificatesOf(node: LocalNode, now: number) {
  const found = issuedRows(node).map(async (row) => {
    const pair = await readPair(node, row);
    if (pair === undefined) return [];
    const facts = readFacts(pair.certificate, row.name);
    return [
      {
        name: row.publicName ?? row.name,
        remainingDaysToExpire: String(Math.floor((facts.notAfter.getTime() - now) / dayMs)),
        expiryDate: dateText(facts.notAfter),
        rotationDate: dateText(renewalTime(facts)),
      },
    ];
  });
  return (await Promise.all(found)).flat();
}
