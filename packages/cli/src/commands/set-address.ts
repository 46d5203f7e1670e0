import { type Command, Option } from "commander";
import { type CommonOptions, openSession } from "../session/daemon-session.ts";
import { failing } from "../terminal/cli-error.ts";
import type { CliDeps } from "../terminal/deps.ts";
import { outputFlag, subcommand, timeoutFlag, usageError } from "../terminal/usage.ts";

interface Options extends CommonOptions {
  readonly peer: Readonly<Record<string, string>>;
  readonly publicAddress?: string;
}

export function setAddressCommand(deps: CliDeps): Command {
  const command = subcommand("set-address", "Change the address of this node or of other nodes", deps).argument(
    "[address]",
    "new address or CIDR of this node",
  );
  command.option(
    "--public-address <address>",
    "IP address or DNS name at which other networks reach this node, or none",
  );
  outputFlag(command);
  const collect = (text: string, before: Readonly<Record<string, string>>) => {
    const [, name, address] = /^([^=]+)=(.+)$/.exec(text) ?? [];
    if (name !== undefined && address !== undefined) return { ...before, [name]: address };
    throw usageError(command, `invalid argument ${JSON.stringify(text)} for "--peer" flag: it must be NAME=ADDRESS`);
  };
  command.addOption(
    new Option("--peer <name=address>", "new address of another node, can be repeated")
      .argParser(collect)
      .default({}, ""),
  );
  timeoutFlag(command, "5m");
  return command.action(async (address: string | undefined, { peer, publicAddress, ...options }: Options) => {
    if (!address && !publicAddress && Object.keys(peer).length === 0) {
      throw usageError(command, "the new address of this node, --public-address or --peer is required");
    }
    const { follow, print } = await openSession(command, deps, options, { operation: true });
    const body = {
      address: address ?? "",
      peers: { ...peer },
      ...(publicAddress && { "public-address": publicAddress === "none" ? "" : publicAddress }),
    };
    const result = await follow("setAddress", body).catch(failing("Failed to change the address."));
    const { addressOutput } = await import("../format/address.ts");
    await print(addressOutput(result));
    const told = Object.entries(peer).map(([name, at]) => `${name} at ${at}`);
    if (told.length > 0) deps.printError(`This node now looks for ${told.join(", ")}.\n`);
  });
}
