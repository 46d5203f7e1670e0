import { readRevision, undefinedIfForbidden } from "@k8sd/datastore/client/calls.ts";
import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import { errorText } from "@k8sd/lib/app-error.ts";
import { isLoopback } from "@k8sd/lib/ip.ts";
import { withDeadline } from "@k8sd/lib/wait.ts";
import { portNeeds } from "../../../core/components/ports.ts";
import { restoreProgram } from "../../../core/datastore/etcd/restore.ts";
import { newDatabaseProblems } from "../../../core/datastore/external/postgres.ts";
import type { Conflict, Host, PortNeed } from "../../../core/host/host.ts";
import { createLedger } from "../../../core/ledger/ledger.ts";
import type { LocalNode } from "../../../core/node/record.ts";
import type { Destination } from "./destination.ts";
import { dataOf, engineOf, scratchOf } from "./engines.ts";
import { etcdProblems } from "./etcd-problems.ts";
import { movesIn, movesOut } from "./plan.ts";

export interface PreconditionDeps {
  readonly host: Host;
  readonly nodeId: string;
  readonly datastore: () => Promise<Datastore>;
}

/** Space for logs and for writes during the copy. */
const spareBytes = 256 * 1024 * 1024;
/** A new datastore may be larger than one that was compacted often. */
const growth = 3;
const answerMs = 5_000;

export interface Move {
  readonly before: LocalNode;
  readonly after: LocalNode;
  /** URL of the target database, with its password. */
  readonly url: string | undefined;
  /** The external etcd that receives the data. */
  readonly etcd?: Destination["etcd"];
}

/** Finds all problems that prevent the migration. */
export async function problemsOf(
  { before, after, url, etcd }: Move,
  deps: PreconditionDeps,
  signal: AbortSignal,
): Promise<readonly Conflict[]> {
  const { host } = deps;
  const { engine } = after.spec.datastore;
  const managed = engine === "sqlite" || engine === "etcd";
  const found = await Promise.all([
    sourceProblems(before, managed, deps, signal),
    loneProblems({ before, after }, deps, signal),
    managed ? host.preflight.emptyDirectories([dataOf(host.paths, engine), scratchOf(host.paths)], signal) : [],
    url === undefined ? [] : newDatabaseProblems(url, signal),
    etcd === undefined ? [] : toEtcdProblems(etcd, deps, signal),
    movesOut({ after }) ? [] : programsOf(after, host).then((programs) => host.preflight.programs(programs, signal)),
    movesOut({ after }) ? [] : host.preflight.ports(newPorts({ before, after }), signal),
  ]);
  return found.flat();
}

/** Ports of the new datastore except the loopback port, which the old one still uses. */
function newPorts({ before, after: { spec } }: Pick<Move, "before" | "after">): readonly PortNeed[] {
  const [address = spec.loopback] = spec.addresses;
  const needs = portNeeds(spec, [engineOf(spec).name]);
  if (movesIn({ before })) return needs;
  return needs.flatMap((need): PortNeed[] => {
    if (need.field === "etcd-peer-port") return [need];
    return need.address === undefined && !isLoopback(address) ? [{ ...need, address }] : [];
  });
}

async function programsOf({ spec }: LocalNode, { paths }: Host): Promise<readonly string[]> {
  return [
    engineOf(spec).render(spec).service.program,
    ...(spec.datastore.engine === "etcd" ? [await restoreProgram(paths.bin)] : []),
  ];
}

/** Problems with the source are reported separately. */
async function toEtcdProblems(
  etcd: NonNullable<Destination["etcd"]>,
  { datastore }: PreconditionDeps,
  signal: AbortSignal,
): Promise<readonly Conflict[]> {
  const store = await datastore().catch(() => undefined);
  if (store === undefined) return [];
  return etcdProblems(etcd, store, signal);
}

/**
 * Checks that the source works and that the disk has space for a copy.
 * @param local true when the copy is on this machine
 */
async function sourceProblems(
  { spec }: LocalNode,
  local: boolean,
  { host, datastore }: PreconditionDeps,
  signal: AbortSignal,
): Promise<readonly Conflict[]> {
  const { engine } = spec.datastore;
  const checkSpace = async (size: number): Promise<readonly Conflict[]> => {
    const freeDisk = local ? [{ path: host.paths.snapCommon, bytes: size * growth + spareBytes }] : [];
    return host.preflight.system({ freeDisk }, signal);
  };
  try {
    const store = await datastore();
    const call = { signal, timeoutMs: answerMs };
    if (engine === "external") {
      // The members of an external etcd do not matter, and its size may be unknown.
      await readRevision(store, withDeadline(signal, answerMs));
      const status = await undefinedIfForbidden(store.status(call));
      return await checkSpace(status?.dbSize ?? 0);
    }
    const [status, members] = await Promise.all([store.status(call), store.memberList(call)]);
    const alarms = status.errors.map((alarm) => ({
      message: `${engine} has raised an alarm: ${alarm}`,
      remedy: "See 'k8s datastore status' and remove the cause of the alarm first.",
    }));
    const others = members.length > 1 ? members.length - 1 : 0;
    const voters =
      others === 0
        ? []
        : [{ message: `etcd has ${others} other members`, remedy: "Remove the other control planes first." }];
    return [...alarms, ...voters, ...(await checkSpace(status.dbSize))];
  } catch (error) {
    signal.throwIfAborted();
    return [{ message: `${engine} does not work: ${errorText(error)}`, remedy: "See 'k8s status' and its log." }];
  }
}

/**
 * Checks that this node is the only control plane, joining ones included. sqlite is a file on one node, and k8sd cannot
 * stop other servers over a database or other clients of an external etcd.
 */
export async function loneProblems(
  { before, after }: Pick<Move, "before" | "after">,
  { nodeId, datastore }: Pick<PreconditionDeps, "nodeId" | "datastore">,
  signal: AbortSignal,
): Promise<readonly Conflict[]> {
  const engines = [before, after].map(({ spec }) => spec.datastore.engine);
  const whose = engines.includes("postgres") ? "a database" : "an external etcd";
  const why =
    after.spec.datastore.engine === "sqlite" ? "sqlite is for one" : `data moves to or from ${whose} with one`;
  // A move from sqlite to etcd is made for joining control planes, so they do not prevent it.
  const external = engines.includes("postgres") || engines.includes("external");
  if (!external && after.spec.datastore.engine !== "sqlite") return [];
  const members = await createLedger(await datastore()).members(signal);
  return members
    .filter(({ id, role, state }) => id !== nodeId && role === "control-plane" && state !== "removed")
    .map(({ name }) => ({
      message: `${name} is a control plane too, and ${why}`,
      remedy: "Remove the other control planes with 'k8s remove-node', and join them again afterwards.",
    }));
}
