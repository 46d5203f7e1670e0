import type { SnapshotStore } from "@k8sd/api-types";
import type { Command } from "commander";
import { CliError, failed, messageOf } from "../terminal/cli-error.ts";
import type { CliDeps } from "../terminal/deps.ts";

/** Flags for an S3-compatible store. The credentials are in a file, because other users can see a command's flags. */
export interface StoreFlags {
  readonly url?: string;
  readonly bucket?: string;
  readonly prefix?: string;
  readonly region?: string;
  readonly credentials?: string;
  readonly ca?: string;
}

export function storeFlags(command: Command): Command {
  return command
    .option("--url <url>", "URL of the store, https://HOST[:PORT]")
    .option("--bucket <name>", "name of an existing bucket")
    .option("--prefix <prefix>", "prefix of the object names")
    .option("--region <region>", "region of the bucket (default: us-east-1)")
    .option("--credentials <file>", "file with aws_access_key_id and aws_secret_access_key, - for stdin")
    .option("--ca <file>", "CA certificate of the store, if the system does not trust it");
}

/** Returns undefined when no flag is set. */
export async function storeOf(flags: StoreFlags, deps: CliDeps): Promise<SnapshotStore | undefined> {
  const { url, bucket, prefix, region, credentials, ca } = flags;
  if ([url, bucket, prefix, region, credentials, ca].every((value) => value === undefined)) return undefined;
  if (url === undefined || bucket === undefined || credentials === undefined) {
    throw new CliError("Error: a store needs --url, --bucket and --credentials.\n");
  }
  const { readText } = await import("./read-text.ts");
  const read = (path: string): Promise<string> =>
    readText(path, deps).catch((error: unknown) => {
      throw failed(`Could not read ${path}.`, error);
    });
  const { id, secret } = await readCredentials(await read(credentials), credentials);
  return {
    url,
    bucket,
    prefix: prefix ?? "",
    region: region ?? "us-east-1",
    "access-key-id": id,
    "secret-access-key": secret,
    ca: ca === undefined ? "" : certificateIn(await read(ca), ca),
  };
}

/** Without this check, an empty file would mean that the system's CAs count. */
function certificateIn(text: string, path: string): string {
  if (text.includes("-----BEGIN ")) return text;
  throw new CliError(`Error: ${path} has no certificate in PEM format.\n`);
}

async function readCredentials(text: string, path: string) {
  const { parseCredentials } = await import("./credentials-file.ts");
  try {
    return parseCredentials(text);
  } catch (error) {
    throw new CliError(`Error: ${path} ${messageOf(error)}.\n`, { cause: error });
  }
}
