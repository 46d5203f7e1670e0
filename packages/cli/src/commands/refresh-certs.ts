import { type Command, Option } from "commander";
import { secondsOf } from "../input/lifetime.ts";
import { type CommonOptions, connect, requireLocalNode, requireRoot } from "../session/daemon-session.ts";
import { CliError, failing } from "../terminal/cli-error.ts";
import type { CliDeps } from "../terminal/deps.ts";
import { subcommand, timeoutFlag } from "../terminal/usage.ts";

interface Options extends CommonOptions {
  readonly certificates: string[];
  readonly extraSans: string[];
  readonly removeSans: string[];
  readonly expiresIn: string;
  readonly externalCertificates: string;
}

export function refreshCertsCommand(deps: CliDeps): Command {
  const command = subcommand("refresh-certs", "Issue the certificates of this node anew", deps);
  command.addOption(
    new Option("--certificates <names>", "only these certificates, as 'k8s certs-status --all' names them")
      .argParser((text: string, before: readonly string[]) => [...before, ...text.split(",")])
      .default([], ""),
  );
  command.addOption(
    new Option("--extra-sans <name>", "DNS name or IP address to add to the API servers, can be repeated")
      .argParser((text: string, before: readonly string[]) => [...before, text])
      .default([], ""),
  );
  command.addOption(
    new Option("--remove-sans <name>", "name that --extra-sans added, to remove from the API servers, can be repeated")
      .argParser((text: string, before: readonly string[]) => [...before, text])
      .default([], ""),
  );
  command.option("--expires-in <time>", "lifetime of the certificates, for example 1y, 6mo, 30d or 12h", "");
  command.option("--external-certificates <path>", "YAML file with certificates and keys to use, - for stdin", "");
  timeoutFlag(command, "1m30s");
  return command.action(async (options: Options) => {
    requireRoot(deps);
    const { expiresIn, externalCertificates, certificates, extraSans, removeSans } = options;
    if (externalCertificates === "" && expiresIn === "")
      throw new CliError("Error: the --expires-in flag is required when not using --external-certificates.\n");
    if (
      externalCertificates !== "" &&
      (expiresIn !== "" || certificates.length > 0 || extraSans.length + removeSans.length > 0)
    ) {
      const others = "--expires-in, --extra-sans, or --certificates";
      throw new CliError(`Error: --external-certificates cannot be used together with ${others}.\n`);
    }
    const seconds = externalCertificates === "" ? secondsOf(expiresIn) : 0;
    const client = await connect(command, deps);
    const { deadline } = await import("../client/client.ts");
    const signal = deadline(options.timeout);
    await requireLocalNode(client, signal);
    if (externalCertificates !== "") {
      const body = await readCertificates(externalCertificates, deps);
      await client
        .call("refreshCertificatesUpdate", { body, signal })
        .catch(failing("Failed to update the external certificates."));
      deps.print("External certificates have been successfully updated.\n");
      return;
    }
    const body = {
      certificates,
      "extra-sans": extraSans,
      "expiration-seconds": seconds,
      ...(removeSans.length === 0 ? {} : { "removed-sans": removeSans }),
    };
    const answer = await client
      .call("refreshCertificatesRun", { body, signal })
      .catch(failing("Failed to refresh the certificates."));
    const { goTime } = await import("../format/certificates.ts");
    const end = goTime(answer["expiration-seconds"]);
    deps.print(`Certificates have been successfully refreshed, and will expire at ${end}.\n`);
  });
}

async function readCertificates(path: string, deps: CliDeps): Promise<object> {
  const [{ certificatesDocument }, { readConfigFile }] = await Promise.all([
    import("@k8sd/k8sd/core/config/user-files.ts"),
    import("../input/config-file.ts"),
  ]);
  const { value } = await readConfigFile(path, certificatesDocument, deps).catch(
    failing(`Failed to read the certificates from ${JSON.stringify(path)}.`),
  );
  if (Object.keys(value).length > 0) return value;
  throw new CliError(`Error: ${JSON.stringify(path)} has no certificates, such as apiserver-crt.\n`);
}
