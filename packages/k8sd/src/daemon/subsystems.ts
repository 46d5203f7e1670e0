import type { Logger } from "pino";
import type { Core } from "../core/core.ts";
import type { OperationsApi } from "../core/operations/api.ts";
import { createOperationsApi } from "../core/operations/api.ts";
import type { Subsystem } from "../core/subsystem.ts";
import { createAddress } from "../subsystems/address/address.ts";
import { createAgentApi } from "../subsystems/agent-api/agent-api.ts";
import type { AuthApi } from "../subsystems/auth/api.ts";
import { createAuth } from "../subsystems/auth/auth.ts";
import { createBackup } from "../subsystems/backup/backup.ts";
import { createCeph } from "../subsystems/ceph/ceph.ts";
import { createCertificates } from "../subsystems/certificates/certificates.ts";
import { createConfiguration } from "../subsystems/configuration/configuration.ts";
import { createDatastore } from "../subsystems/datastore/datastore.ts";
import { createFailover } from "../subsystems/failover/failover.ts";
import { createFeatures } from "../subsystems/features/features.ts";
import { createImages } from "../subsystems/images/images.ts";
import { createMembership } from "../subsystems/membership/membership.ts";
import { createNetwork } from "../subsystems/network/network.ts";
import { createRecovery } from "../subsystems/recovery/recovery.ts";
import { createRepair } from "../subsystems/repair/repair.ts";
import { createSecrets } from "../subsystems/secrets/secrets.ts";
import { createSecurity } from "../subsystems/security/security.ts";
import { createStatus } from "../subsystems/status/status.ts";
import { createStopStart } from "../subsystems/stop-start/stop-start.ts";
import { createUpgrade } from "../subsystems/upgrade/upgrade.ts";
import { createVirtualIp } from "../subsystems/virtual-ip/virtual-ip.ts";
import type { DaemonOptions } from "./options.ts";

/** A subsystem with the log that has its name. */
export type NamedSubsystem = Subsystem & { readonly log: Logger };

export interface Subsystems {
  /** In the order in which they may use each other. */
  readonly all: readonly NamedSubsystem[];
  readonly auth: AuthApi;
  readonly operations: OperationsApi;
}

/** Creates every subsystem. Each gets the core, with its name in the log, and the APIs of earlier subsystems. */
export function createSubsystems(core: Core, options: Pick<DaemonOptions, "certificateLifetimeMs">): Subsystems {
  const all: NamedSubsystem[] = [];
  function add<S extends Subsystem, Uses extends unknown[]>(
    name: string,
    create: (core: Core, ...uses: Uses) => S,
    ...uses: Uses
  ): S {
    const log = core.log.child({ module: name });
    const subsystem = create({ ...core, log }, ...uses);
    all.push({ ...subsystem, log });
    return subsystem;
  }

  const network = add("network", createNetwork).api;
  add("images", createImages);
  add("features", createFeatures);
  add("ceph", createCeph);
  add("virtual-ip", createVirtualIp);
  add("stop-start", createStopStart);
  const auth = add("auth", createAuth).api;
  const configuration = add("configuration", createConfiguration).api;
  const certificates = add("certificates", createCertificates, { auth }, options.certificateLifetimeMs).api;
  const datastore = add("datastore", createDatastore, { certificates }).api;
  add("secrets", createSecrets);
  const membership = add("membership", createMembership, { datastore }).api;
  const recovery = add("recovery", createRecovery).api;
  add("address", createAddress, { recovery });
  add("backup", createBackup);
  add("failover", createFailover);
  add("repair", createRepair);
  add("security", createSecurity);
  const status = add("status", createStatus, { network, datastore }).api;
  const upgrade = add("upgrade", createUpgrade, { status }).api;
  const operations = createOperationsApi(core, membership.join.cancel);
  add("agent-api", createAgentApi, {
    operations,
    configuration,
    certificates: certificates.certificates,
    membership,
    status,
    upgrade,
  });
  return { all, auth, operations };
}
