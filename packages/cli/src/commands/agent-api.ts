import type { AgentCredentialsRequest, SetAgentApiRequest } from "@k8sd/api-types";
import type { Command } from "commander";
import { type CommonOptions, openDaemonSession, requireRoot } from "../session/daemon-session.ts";
import { failed, failing } from "../terminal/cli-error.ts";
import type { CliDeps } from "../terminal/deps.ts";
import { durationFlag, outputFlag, subcommand, timeoutFlag } from "../terminal/usage.ts";

export function agentApiCommand(deps: CliDeps): Command {
  const command = subcommand("agent-api", "Manage this node's cluster over the network as one object", deps);
  command.usage("[command]");
  command.addCommand(statusCommand(deps));
  command.addCommand(enableCommand(deps));
  command.addCommand(disableCommand(deps));
  command.addCommand(credentialsCommand(deps));
  command.addCommand(revokeCommand(deps));
  return command;
}

function statusCommand(deps: CliDeps): Command {
  const command = subcommand("status", "Show whether the agent API is on, and its address", deps);
  outputFlag(command);
  timeoutFlag(command, "1m30s");
  return command.action(async (options: CommonOptions) => {
    const { client, signal, print } = await openDaemonSession(command, deps, options);
    const status = await client
      .call("agentApiStatus", { signal })
      .catch(failing("Could not read the state of the agent API."));
    const { agentApiOutput } = await import("../format/agent-api.ts");
    await print(agentApiOutput(status));
  });
}

interface EnableOptions extends CommonOptions {
  readonly listen: string;
  readonly nodeAddress?: string;
  readonly file?: string;
}

function enableCommand(deps: CliDeps): Command {
  const command = subcommand("enable", "Open the port of the agent API", deps)
    .option("--listen <address>", "address and port, or a port for all addresses", ":9443")
    .option("--node-address <address>", "address or CIDR of the node in clusters that are created through the API")
    .option("--file <path>", "bootstrap configuration for these clusters, - for stdin");
  timeoutFlag(command, "1m30s");
  return command.action(async ({ listen, nodeAddress, file, ...options }: EnableOptions) => {
    requireRoot(deps);
    const config = await readConfig(file, deps);
    const { client, signal } = await openDaemonSession(command, deps, options);
    const body: SetAgentApiRequest = {
      address: listen,
      ...(nodeAddress === undefined ? {} : { "node-address": nodeAddress }),
      ...(config === undefined ? {} : { config }),
    };
    await client.call("setAgentApi", { body, signal }).catch(failing("Could not switch on the agent API."));
    deps.print(
      `The agent API listens on ${listen}. 'k8s agent-api credentials NAME' creates a client's certificate.\n`,
    );
  });
}

async function readConfig(file: string | undefined, deps: CliDeps): Promise<SetAgentApiRequest["config"]> {
  if (file === undefined) return undefined;
  try {
    const [{ documents }, { readConfigFile }] = await Promise.all([
      import("@k8sd/k8sd/core/config/user-files.ts"),
      import("../input/config-file.ts"),
    ]);
    return (await readConfigFile(file, documents.bootstrap, deps)).value;
  } catch (error) {
    throw failed(`Failed to read the bootstrap configuration from ${JSON.stringify(file)}.`, error);
  }
}

function disableCommand(deps: CliDeps): Command {
  const command = subcommand("disable", "Close the port of the agent API; the cluster stays", deps);
  timeoutFlag(command, "1m30s");
  return command.action(async (options: CommonOptions) => {
    const { client, signal } = await openDaemonSession(command, deps, options);
    await client
      .call("setAgentApi", { body: { address: "" }, signal })
      .catch(failing("Could not switch off the agent API."));
    deps.print("The agent API is off.\n");
  });
}

interface CredentialsOptions extends CommonOptions {
  readonly readOnly?: boolean;
  readonly expiresIn: number;
}

function credentialsCommand(deps: CliDeps): Command {
  const command = subcommand("credentials", "Print a client's certificate, its key and the server's CA", deps)
    .argument("<name>", "name of the client, for the audit log")
    .option("--read-only", "for a client that changes nothing and does not read the kubeconfig");
  durationFlag(command, "--expires-in", "the time until the certificate expires", "8760h");
  timeoutFlag(command, "1m30s");
  return command.action(async (name: string, { readOnly = false, expiresIn, ...options }: CredentialsOptions) => {
    const { client, signal } = await openDaemonSession(command, deps, options);
    const role = readOnly ? "viewer" : "admin";
    const body: AgentCredentialsRequest = { name, role, "expiration-seconds": Math.floor(expiresIn / 1e9) };
    const { certificate, key, ca } = await client
      .call("createAgentCredentials", { body, signal })
      .catch(failing(`Could not create a certificate for ${JSON.stringify(name)}.`));
    // In one file, which curl and grpcurl take for all three.
    deps.print(`${certificate}${key}${ca}`);
  });
}

function revokeCommand(deps: CliDeps): Command {
  const command = subcommand("revoke", "Make the certificates of all clients invalid", deps);
  timeoutFlag(command, "1m30s");
  return command.action(async (options: CommonOptions) => {
    const { client, signal } = await openDaemonSession(command, deps, options);
    await client.call("revokeAgentCredentials", { signal }).catch(failing("Could not revoke the certificates."));
    deps.print("All certificates are invalid. 'k8s agent-api credentials NAME' creates a new one.\n");
  });
}
