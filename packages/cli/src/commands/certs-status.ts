import type { Command } from "commander";
import { type CommonOptions, connect, requireLocalNode } from "../session/daemon-session.ts";
import { CliError, messageOf } from "../terminal/cli-error.ts";
import type { CliDeps } from "../terminal/deps.ts";
import { subcommand, timeoutFlag } from "../terminal/usage.ts";

export function certsStatusCommand(deps: CliDeps): Command {
  const command = subcommand("certs-status", "Display the certificates of this node and when they expire", deps);
  command.option("--all", "also those of the datastore");
  timeoutFlag(command, "1m30s");
  return command.action(async ({ timeout, all }: CommonOptions & { readonly all?: true }) => {
    const client = await connect(command, deps);
    const { deadline } = await import("../client/client.ts");
    const signal = deadline(timeout);
    await requireLocalNode(client, signal);
    const status = await client.call("certificatesStatus", { signal }).catch((error: unknown) => {
      const text = `Error: Failed to retrieve certificate status.\n\nError: ${messageOf(error)}\n`;
      throw new CliError(text, { cause: error });
    });
    const { certificatesText } = await import("../format/certificates.ts");
    const certificates = [...status.certificates, ...((all && status["datastore-certificates"]) || [])];
    deps.print(certificatesText({ ...status, certificates }, Date.now()));
  });
}
