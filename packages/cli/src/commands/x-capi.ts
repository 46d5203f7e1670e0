import type { SetCapiAuthTokenRequest } from "@k8sd/api-types";
import type { Command } from "commander";
import { connect } from "../session/daemon-session.ts";
import { CliError, failing } from "../terminal/cli-error.ts";
import type { CliDeps } from "../terminal/deps.ts";
import { subcommand } from "../terminal/usage.ts";

/** Called by the cloud-init scripts of Cluster API. */
export function capiCommand(deps: CliDeps): Command {
  const command = subcommand("x-capi", "Manage the integration with Cluster API", deps).usage("[command]");
  command.addCommand(authTokenCommand(deps));
  command.addCommand(nodeTokenCommand(deps));
  return command;
}

function authTokenCommand(deps: CliDeps): Command {
  const command = subcommand("set-auth-token", "Set the token with which Cluster API manages the cluster", deps);
  return command.argument("<token>").action(async (token: string) => {
    requireToken(token);
    const client = await connect(command, deps);
    const { deadline, defaultDeadline } = await import("../client/client.ts");
    const body: SetCapiAuthTokenRequest = { token };
    await client
      .call("setCapiAuthToken", { body, signal: deadline(defaultDeadline) })
      .catch(failing("Failed to set the auth token for CAPI."));
  });
}

/** Works without the daemon. */
function nodeTokenCommand(deps: CliDeps): Command {
  const command = subcommand("set-node-token", "Set the token with which Cluster API manages this node", deps);
  return command.argument("<token>").action(async (token: string) => {
    requireToken(token);
    const [{ writeFileAtomic }, { join }] = await Promise.all([import("@k8sd/lib/write-file.ts"), import("node:path")]);
    const path = join(deps.env.SNAP_COMMON || "/var/snap/k8s/common", "node-token");
    await writeFileAtomic({ path, content: token, mode: 0o600 }).catch(failing("Failed to write the node token."));
  });
}

function requireToken(token: string): void {
  if (token.trim() === "") throw new CliError("Error: The token must be provided.\n");
}
