import type { Logger } from "pino";
import { datastoreOptions } from "../../../core/node/connections.ts";
import { claim, clearClaimed, releaseClaim } from "../copy/claim.ts";
import { openStore, type StoreAccess } from "../copy/store-access.ts";
import { onPort } from "./engines.ts";
import { etcdOptions } from "./etcd-access.ts";
import { type MigrateInput, type MigrateSecret, movesOut } from "./plan.ts";

/** Opens the target. The operation's secret has the access to an external etcd. */
export async function targetStore(input: MigrateInput, secret: MigrateSecret | undefined): Promise<StoreAccess> {
  const { spec } = input.after;
  return openStore(
    movesOut(input) ? etcdOptions(spec, secret) : await datastoreOptions(onPort(spec, input.ports.target)),
  );
}

/** Identifies this migration's keys in an external etcd. */
export const claimantOf = ({ clusterId, ports }: MigrateInput): string =>
  `${clusterId}-${ports.source}-${ports.target}`;

export async function claimTarget(
  input: MigrateInput,
  secret: MigrateSecret | undefined,
  signal: AbortSignal,
): Promise<void> {
  await using target = await targetStore(input, secret);
  await claim(target.data, claimantOf(input), signal);
}

export async function releaseTarget(
  input: MigrateInput,
  secret: MigrateSecret | undefined,
  signal: AbortSignal,
): Promise<void> {
  await using target = await targetStore(input, secret);
  await releaseClaim(target.data, claimantOf(input), signal);
}

/** An unreachable etcd must not block the cluster. The next migration to it reports the remaining keys. */
export async function clearTarget(
  input: MigrateInput,
  secret: MigrateSecret | undefined,
  signal: AbortSignal,
  log: Logger,
): Promise<void> {
  try {
    await using target = await targetStore(input, secret);
    await clearClaimed(target.data, claimantOf(input), signal);
  } catch (error) {
    signal.throwIfAborted();
    log.warn({ err: error }, "Cannot delete the copied keys from the external etcd");
  }
}
