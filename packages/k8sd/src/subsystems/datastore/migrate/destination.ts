import { AppError } from "@k8sd/lib/app-error.ts";
import { datastoreServers } from "../../../core/config/datastore-servers.ts";
import { throwProblems } from "../../../core/config/problems.ts";
import { isPostgresUrl, withoutPassword } from "../../../core/datastore/external/postgres-url.ts";
import { checkExternalDatastore, type EtcdAccess } from "../../../core/pki/supplied.ts";
import type { ManagedEngine, MovableEngine } from "./plan.ts";

export interface MigrationTarget {
  readonly to: ManagedEngine | "external";
  /** URLs of an external datastore, including a password. */
  readonly servers: readonly string[];
  readonly pems?: EtcdAccess;
}

/** The datastore that receives the data. */
export interface Destination {
  readonly engine: MovableEngine | "external";
  /** URL of a database without its password. */
  readonly server: string;
  /** URL of a database with its password. */
  readonly url: string | undefined;
  /** An external etcd. */
  readonly etcd?: { readonly servers: readonly string[]; readonly access: EtcdAccess };
}

const field = "datastore-servers";

export function destinationOf({ to, servers, pems = {} }: MigrationTarget, now: Date): Destination {
  const [unused] = [...(servers.length > 0 ? [field] : []), ...Object.keys(pems)];
  if (to !== "external") {
    if (unused !== undefined) {
      throw new AppError("invalid", `cannot migrate the datastore: ${unused} is for an external datastore`, {
        field: unused,
        remedy: `Leave it out, or migrate to external instead of ${to}.`,
      });
    }
    return { engine: to, server: "", url: undefined };
  }
  throwProblems(
    datastoreServers({ datastore: { type: "external", "external-servers": [...servers], ...given(pems) } }),
  );
  const [url] = servers;
  if (url === undefined) {
    throw new AppError("invalid", "cannot migrate the datastore: the external datastore has no servers", {
      field,
      remedy:
        "Set datastore-servers to the servers of an etcd, https://HOST:2379, or to one postgres://USER:PASSWORD@HOST/DATABASE.",
    });
  }
  if (isPostgresUrl(url)) return { engine: "postgres", server: withoutPassword(url), url };
  checkExternalDatastore(pems, now);
  return { engine: "external", server: "", url: undefined, etcd: { servers, access: pems } };
}

const given = (pems: EtcdAccess) => ({
  ...(pems["datastore-ca-crt"] ? { "external-ca-crt": pems["datastore-ca-crt"] } : {}),
  ...(pems["datastore-client-crt"] ? { "external-client-crt": pems["datastore-client-crt"] } : {}),
  ...(pems["datastore-client-key"] ? { "external-client-key": pems["datastore-client-key"] } : {}),
});
