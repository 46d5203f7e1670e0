import { domainToASCII } from "node:url";
import { AppError } from "@k8sd/lib/app-error.ts";

const label = /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/;

/** A node's name is also the value of its label `kubernetes.io/hostname`, which Kubernetes limits to this length. */
export const maxNameLength = 63;

/** Converts a hostname to a node name for Kubernetes and certificates: a lower-case ASCII DNS name. */
export function cleanHostname(hostname: string): string {
  const invalid = (reason: string) =>
    new AppError("invalid", `invalid hostname ${JSON.stringify(hostname)}: ${reason}`, {
      field: "name",
      remedy: "Use --name with a name of letters, digits, '-' and '.'.",
    });
  if (hostname === "") throw invalid("it is empty");
  if (hostname.endsWith(".")) throw invalid("it ends with a dot");
  // Only names with other characters go through IDNA, which would turn "1" or "0x7f" into an IPv4 address.
  const ascii = /^[\0-\x7f]*$/.test(hostname) ? hostname.toLowerCase() : domainToASCII(hostname);
  if (ascii === "" || hostname.includes("%")) throw invalid("it cannot be written in ASCII");
  if (ascii.length > maxNameLength) {
    throw new AppError("invalid", `invalid hostname ${JSON.stringify(hostname)}: it has ${ascii.length} characters`, {
      field: "name",
      remedy: `Give the node a name of at most ${maxNameLength} characters with --name.`,
    });
  }
  const bad = ascii.split(".").find((part) => !label.test(part));
  if (bad !== undefined) throw invalid(`${JSON.stringify(bad)} is not a valid part of a DNS name`);
  return ascii;
}
