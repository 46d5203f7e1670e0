import type { InvitationRequest, InvitationResponse } from "@k8sd/api-types";
import { second } from "@k8sd/lib/duration.ts";
import { type Command, Option } from "commander";
import { type CommonOptions, openSession } from "../session/daemon-session.ts";
import { failing } from "../terminal/cli-error.ts";
import type { CliDeps } from "../terminal/deps.ts";
import { countFlag, subcommand, timeoutFlag, usageError } from "../terminal/usage.ts";

const formats = ["pretty", "short", "token", "token-check", "json", "yaml"] as const;

interface Options extends CommonOptions {
  readonly token?: string;
  /** Seconds; -1 for a token that one node can use. */
  readonly tokenTtl: number;
  readonly format: (typeof formats)[number];
  readonly port: number;
  readonly worker?: boolean;
  readonly revoke?: boolean;
}

/** The command of MicroK8s, beside `get-join-token`. */
export function addNodeCommand(deps: CliDeps): Command {
  const command = subcommand("add-node", "Print the command with which another machine joins, as in MicroK8s", deps);
  const parseTtl = (text: string): number => {
    if (/^(-1|[1-9]\d{0,8})$/.test(text)) return Number(text);
    const reason = "it must be a number of seconds, or -1";
    throw usageError(command, `invalid argument ${JSON.stringify(text)} for "--token-ttl" flag: ${reason}`);
  };
  command
    .option("-t, --token <token>", "use this token, of at least 32 characters")
    .addOption(
      new Option("-l, --token-ttl <seconds>", "let any number of nodes join for so long; -1 for one node")
        .argParser(parseTtl)
        .default(-1),
    )
    .addOption(new Option("--format <format>", "set the output format").choices(formats).default("pretty"));
  countFlag(command, "--port", "the port that is open while the token is valid", 25_000);
  command.option("--worker", "let only workers join with this token");
  command.option("--revoke", "make all tokens of this command invalid, and close their port");
  timeoutFlag(command, "1m30s");
  return command.action(
    async ({ token = "", tokenTtl, format, port, revoke = false, worker = false, ...options }: Options) => {
      const { client, signal } = await openSession(command, deps, options);
      if (revoke) {
        await client.call("revokeInvitations", { signal }).catch(failing("Could not revoke the tokens."));
        deps.print("All tokens of 'k8s add-node' on this node are invalid, and their port is closed.\n");
        return;
      }
      const ttl = tokenTtl === -1 ? 0 : tokenTtl * second;
      const body: InvitationRequest = { token, ttl, port, ...(worker ? { "workers-only": true } : {}) };
      const invitation = await client
        .call("createInvitation", { body, signal })
        .catch(failing("Could not create a token."));
      deps.print(await textOf(invitation, format, worker));
    },
  );
}

async function textOf(
  { token, check, addresses }: InvitationResponse,
  format: Options["format"],
  workersOnly: boolean,
): Promise<string> {
  const pair = `${token}/${check}`;
  const urls = addresses.map((address) => `${address}/${pair}`);
  const commands = urls.map((url) => `k8s join ${url}${workersOnly ? " --worker" : ""}\n`);
  switch (format) {
    case "token":
      return `${token}\n`;
    case "token-check":
      return `${pair}\n`;
    case "short":
      return commands.join("");
    case "json":
      return (await import("../format/json.ts")).formatJson({ token: pair, urls });
    case "yaml":
      return (await import("../format/yaml.ts")).formatYaml({ token: pair, urls });
    case "pretty": {
      const role = workersOnly ? "worker" : "control plane";
      const otherRole = workersOnly ? "" : `Or this, if it joins as a worker:\nk8s join ${urls[0]} --worker\n\n`;
      return `Run this on the machine that joins as a ${role}:
${commands[0]}
${otherRole}If it cannot reach that address, use one of these:
${commands.join("")}`;
    }
  }
}
