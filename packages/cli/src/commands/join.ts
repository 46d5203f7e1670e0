import { splitHostPort } from "@k8sd/lib/address.ts";
import { type Command, Option } from "commander";
import { type CommonOptions, type DaemonSession, openDaemonSession, refuseMember } from "../session/daemon-session.ts";
import { CliError } from "../terminal/cli-error.ts";
import type { CliDeps } from "../terminal/deps.ts";
import { subcommand, timeoutFlag } from "../terminal/usage.ts";
import { fail, readConfig } from "./join-cluster.ts";

interface Options extends CommonOptions {
  readonly worker?: boolean;
  readonly skipVerify?: boolean;
  readonly file?: string;
  readonly name?: string;
  readonly address?: string;
  readonly publicAddress?: string;
  readonly behindNat?: boolean;
}

/** The command of MicroK8s, beside `join-cluster`. Its exit codes are those of MicroK8s. */
export function joinCommand(deps: CliDeps): Command {
  const command = subcommand("join", "Join a cluster with the output of 'k8s add-node', as in MicroK8s", deps)
    .argument("<connection>", "ADDRESS:PORT/TOKEN or ADDRESS:PORT/TOKEN/CHECK")
    .option("--worker", "join as a worker")
    .addOption(new Option("--controlplane", "join as a control plane, the default").conflicts("worker"))
    .option("--skip-verify", "do not compare the certificate with CHECK")
    .addOption(new Option("--disable-low-memory-guard", "accepted for compatibility").hideHelp())
    .option("--file <path>", "path to the YAML file containing your custom node configuration, - for stdin")
    .option("--name <name>", "node name, defaults to hostname")
    .option("--address <address>", "address of this node or CIDR to find it in, defaults to the node IP address")
    .option("--public-address <address>", "IP address or DNS name at which other networks reach this node")
    .option("--behind-nat", "join a worker that other nodes cannot connect to, through WireGuard");
  timeoutFlag(command, "5m");
  return command.action(async (text: string, options: Options) => {
    const connection = parseConnection(text);
    const session = await openDaemonSession(command, deps, options, { operation: true });
    await refuseMember(session.client);
    const { worker = false, skipVerify = false, name = deps.hostname(), address = "" } = options;
    const check = skipVerify ? "" : connection.check;
    const config = (joinToken: string) => readConfig(joinToken, options, deps);
    await joinWithToken({ ...connection, check, worker, name, address, config }, session, deps);
  });
}

export interface Connection {
  readonly host: string;
  readonly port: number;
  readonly token: string;
  readonly check: string;
}

/** @throws CliError */
export function parseConnection(text: string): Connection {
  const [address = "", token = "", check = "", ...rest] = text.trim().split("/");
  const target = splitHostPort(address);
  const invalid = (reason: string) =>
    new CliError(`Error: Cannot read the connection: ${reason}. Copy it from the output of 'k8s add-node'.\n`);
  if (target === undefined || target.port === 0 || target.host === "") throw invalid("it has no ADDRESS:PORT");
  if (token.length < 32) throw invalid("its token is shorter than 32 characters");
  if (rest.length > 0 || !/^([\da-f]{12,64})?$/i.test(check)) throw invalid("its CHECK is not 12 or more hex digits");
  return { ...target, token, check: check.toLowerCase() };
}

interface Order extends Connection {
  readonly worker: boolean;
  readonly name: string;
  readonly address: string;
  /** The node's configuration, which depends on the role in the join token. */
  readonly config: (joinToken: string) => Promise<string>;
}

export async function joinWithToken(order: Order, { follow, signal }: DaemonSession, deps: CliDeps): Promise<void> {
  const { worker, name, address, config, ...connection } = order;
  deps.print(`Contacting cluster at ${connection.host}\n`);
  const { exchangeToken } = await import("../microk8s/exchange-token.ts");
  const role = worker ? "worker" : "control-plane";
  const token = await exchangeToken({ ...connection, name, role }, signal);
  await follow("join", { name, address, token, config: await config(token) }).catch(fail);
  deps.print("Successfully joined the cluster.\n");
}
