import type { EndpointName, LocalNodeStatus, RequestInputOf, ResponseOf } from "@k8sd/api-types";
import { formatDuration, second } from "@k8sd/lib/duration.ts";
import type { Command } from "commander";
import type { CallOptions, Client } from "../client/client.ts";
import { type Output, parseOutputFormat, render } from "../format/output.ts";
import { CliError, failed } from "../terminal/cli-error.ts";
import type { CliDeps } from "../terminal/deps.ts";

/** Options that most commands have. */
export interface CommonOptions {
  /** Nanoseconds. */
  readonly timeout: number;
  readonly outputFormat?: string;
}

/** A command's connection to the daemon of this machine, limited by the command's timeout. */
export interface DaemonSession {
  readonly client: Client;
  /** Nanoseconds, as in requests. */
  readonly timeout: number;
  readonly signal: AbortSignal;
  /** Runs an operation of the daemon and shows its steps on stderr. @param body the request without its timeout */
  follow<N extends TimedEndpoint>(name: N, body: Omit<RequestInputOf<N>, "timeout">): Promise<ResponseOf<N>>;
  print(output: Output): Promise<void>;
}

/** A session on a member of a cluster. */
export interface Session extends DaemonSession {
  readonly node: LocalNodeStatus;
}

/** The endpoints whose request has a timeout. */
type TimedEndpoint = { [N in EndpointName]: "timeout" extends keyof RequestInputOf<N> ? N : never }[EndpointName];

export interface SessionOptions {
  /** True when the daemon applies the timeout itself. */
  readonly operation?: boolean;
  /** Time to wait for a daemon that is not running. */
  readonly patienceMs?: number;
}

/** @throws CliError without root permissions, or on a machine without a cluster */
export async function openSession(
  command: Command,
  deps: CliDeps,
  options: CommonOptions,
  sessionOptions: SessionOptions = {},
): Promise<Session> {
  const session = await openDaemonSession(command, deps, options, sessionOptions);
  return { ...session, node: await requireLocalNode(session.client, session.signal) };
}

/** Also for a machine without a cluster. @throws CliError without root permissions */
export async function openDaemonSession(
  command: Command,
  deps: CliDeps,
  options: CommonOptions,
  { operation = false, patienceMs }: SessionOptions = {},
): Promise<DaemonSession> {
  requireRoot(deps);
  const format = parseOutputFormat(options.outputFormat ?? "plain");
  const timeout = atLeastMinimum(options.timeout, deps.printError);
  const client = await connect(command, deps, patienceMs);
  const { deadline, operationDeadline } = await import("../client/client.ts");
  const signal = operation ? operationDeadline(timeout) : deadline(timeout);
  return {
    client,
    timeout,
    signal,
    follow: async (name, body) => {
      const { followOperation } = await import("./follow-operation.ts");
      // The compiler cannot see that `timeout` completes the request.
      const call = { body: { ...body, timeout }, signal } as unknown as CallOptions<typeof name>;
      return followOperation(client, name, call, deps);
    },
    print: async (output) => {
      deps.print(await render(output, format));
      if (format === "plain") deps.printError(output.notes?.() ?? "");
    },
  };
}

export const needsRoot = "You do not have enough permissions. Please re-run the command with sudo.\n";

export function requireRoot(deps: CliDeps): void {
  if (deps.uid() !== 0) throw new CliError(needsRoot);
}

function stateDirectory(command: Command, deps: CliDeps): string {
  const { stateDir } = command.optsWithGlobals<{ stateDir?: string }>();
  if (stateDir) return stateDir;
  return `${deps.env.SNAP_COMMON || "/var/snap/k8s/common"}/var/lib/k8sd/state`;
}

/** Loads the HTTP client on demand, because `k8s --help` does not need it. */
export async function connect(command: Command, deps: CliDeps, patienceMs?: number): Promise<Client> {
  const { createClient } = await import("../client/client.ts");
  return createClient(`${stateDirectory(command, deps)}/control.socket`, patienceMs);
}

/** @throws CliError on a member of a cluster */
export async function refuseMember(client: Client): Promise<void> {
  const { deadline, defaultDeadline } = await import("../client/client.ts");
  if ((await findLocalNode(client, deadline(defaultDeadline))) === undefined) return;
  throw new CliError("Error: The node is already part of a cluster\n");
}

/** @throws CliError when the error of a request means that the daemon does not run */
export async function refuseUnreachable(error: unknown): Promise<void> {
  const { QueryError, UnreachableError } = await import("../client/errors.ts");
  if (!(error instanceof QueryError && error.cause instanceof UnreachableError)) return;
  throw failed("Failed to create a k8sd client. Make sure that the k8sd service is running.", error.cause);
}

/** Returns undefined on a machine without a cluster. */
export async function findLocalNode(client: Client, signal: AbortSignal): Promise<LocalNodeStatus | undefined> {
  const { QueryError, isStarting } = await import("../client/errors.ts");
  try {
    return await client.call("localNode", { signal });
  } catch (error) {
    if (!(error instanceof QueryError)) throw error;
    await refuseUnreachable(error);
    if (error.code === 503 && !isStarting(error.cause)) return undefined;
    throw failed("Failed to check the current node status.", error);
  }
}

export async function requireLocalNode(client: Client, signal: AbortSignal): Promise<LocalNodeStatus> {
  const node = await findLocalNode(client, signal);
  if (node !== undefined) return node;
  throw new CliError(
    "Error: The node is not part of a Kubernetes cluster. You can bootstrap a new cluster with:\n\n  sudo k8s bootstrap\n",
  );
}

/** Raises a timeout below three seconds, with a warning. */
export function atLeastMinimum(timeout: number, printError: (text: string) => void): number {
  const minimum = 3 * second;
  if (timeout >= minimum) return timeout;
  printError(`Timeout ${formatDuration(timeout)} is less than minimum of 3s. Using the minimum 3s instead.\n`);
  return minimum;
}
