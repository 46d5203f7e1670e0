import { AppError, errorText } from "@k8sd/lib/app-error.ts";
import { sleep, untilAborted } from "@k8sd/lib/wait.ts";
import type { Logger } from "pino";
import type { Core } from "../core/core.ts";
import type { Shutdown } from "../core/host/supervisor/plan.ts";
import { socketGroupId } from "../core/host/users.ts";
import { listenUnix } from "../core/http/listeners.ts";
import { stopCopy } from "../core/node/stop-cloned-machine.ts";
import { runController } from "../core/operations/controller.ts";
import type { Operation } from "../core/operations/operation.ts";
import { originalOfLeave } from "../subsystems/membership/leave/plan.ts";
import { createApiServer } from "./api-server.ts";
import { createMemberRuntime } from "./member-runtime.ts";
import { openCore } from "./open-core.ts";
import type { DaemonOptions } from "./options.ts";
import { createSubsystems } from "./subsystems.ts";

/** Time for an interrupted operation before the daemon reports that it is started. The operation then continues in the background. */
const settleMs = 60_000;

/** The composition root: opens, connects and starts everything in this order, and stops it in reverse when `asked` is aborted. */
export async function runDaemon(options: DaemonOptions, log: Logger, asked: AbortSignal): Promise<void> {
  await using stack = new AsyncDisposableStack();
  const shutdown = new AbortController();
  const stop = AbortSignal.any([asked, shutdown.signal]);
  const onShutdown = (how: Shutdown, cause: string): void => {
    log.warn({ how, cause }, "A part of k8sd requested a shutdown");
    shutdown.abort(how === "failure" ? new AppError("unavailable", `cannot continue without ${cause}`) : undefined);
  };
  let started = false;
  const isStarted = (): boolean => started;

  const core: Core = await openCore(options, { log, stack, onShutdown, isStarted, runtime: () => runtime }, stop);
  const subsystems = createSubsystems(core, options);
  const { all } = subsystems;
  const operations = all.flatMap((subsystem) => subsystem.operations ?? []);
  for (const operation of operations) operation.register(core.runner);
  const api = createApiServer(core, subsystems, isStarted);
  const { drainTimeoutMs } = options;
  const runtime = stack.use(
    createMemberRuntime(core, { subsystems: all, handler: api.listener("tls"), drainTimeoutMs }),
  );

  const { controlSocket } = core.paths;
  const gid = options.socketGroup === undefined ? undefined : await socketGroupId(options.socketGroup);
  const socket = await listenUnix({ path: controlSocket, ...(gid === undefined ? {} : { gid }) }, api.listener("unix"));
  stack.defer(() => socket.close(drainTimeoutMs));
  const background: Promise<unknown>[] = [];
  stack.defer(async () => void (await Promise.allSettled(background)));
  stack.defer(() => core.runner.stop());
  for (const subsystem of all) stack.defer(() => subsystem.close?.());
  stack.defer(api.close);

  for (const subsystem of all) {
    await subsystem.prepare?.(stop).catch((error: unknown) => {
      subsystem.log.warn({ error: errorText(error) }, "Cannot prepare the start, retrying later");
    });
  }
  await core.host.resume(stop).catch((error: unknown) => {
    // k8sd was told to stop during its start: everything started below ends at once.
    if (!stop.aborted) throw error;
  });
  // An operation that waits for other nodes, such as a rejoin, continues while the daemon responds.
  const settled = resumeMembership(core, operations, stop);
  background.push(settled);
  await Promise.race([settled, sleep(settleMs, stop)]).catch(() => {
    // Told to stop, as above.
  });
  for (const subsystem of all) {
    for (const controller of subsystem.controllers ?? [])
      background.push(runController(controller, subsystem.log, stop));
  }

  started = true;
  log.info({ socket: controlSocket, member: core.identity.read()?.node.spec.name }, "Started");
  await untilAborted(stop);
  log.info("Stopping");
  if (shutdown.signal.reason instanceof AppError) throw shutdown.signal.reason;
}

/** Finishes or rolls back interrupted operations and starts the member. A clone stops its services instead. */
async function resumeMembership(core: Core, operations: readonly Operation[], signal: AbortSignal): Promise<void> {
  const { journal, runner, runtime } = core;
  const usesMember = (kind: string): boolean => operations.some((each) => each.kind === kind && each.usesMember);
  if (journal.unfinished().every(({ kind }) => usesMember(kind))) runtime.resume();
  // A clone finishes only its own leave; other operations are the original's.
  if (core.original() === undefined || originalOfLeave(journal) !== undefined) await runner.recover();
  const original = core.original();
  if (original === undefined) runtime.resume();
  else await stopCopy(original, core, signal);
}
