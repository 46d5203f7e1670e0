import { createHash } from "node:crypto";
import type { ClusterConfig, SealedAccess } from "../config/types.ts";
import type { EtcdAccess } from "../pki/supplied.ts";
import { type Seal, sealedWith } from "./seal.ts";

const context = "datastore-access";

/** Prepares the credentials for an external etcd for the cluster's configuration, which every node gets. */
export function sealAccess(access: EtcdAccess, seal: Seal): SealedAccess {
  const {
    "datastore-ca-crt": ca = "",
    "datastore-client-crt": certificate = "",
    "datastore-client-key": key = "",
  } = access;
  const text = JSON.stringify({
    "datastore-ca-crt": ca,
    "datastore-client-crt": certificate,
    "datastore-client-key": key,
  });
  return {
    id: createHash("sha256").update(text).digest("hex"),
    ca: ca !== "",
    "client-certificate": certificate !== "",
    sealed: seal.seal(text, context),
  };
}

/** @returns undefined when the credentials were never changed: then each control plane has them in files only */
export function openAccess({ datastore }: Pick<ClusterConfig, "datastore">, seal: Seal): EtcdAccess | undefined {
  const access = datastore["external-access"];
  return access && (JSON.parse(seal.open(access.sealed, context)) as EtcdAccess);
}

/** @returns undefined when nothing is sealed with another key than this one */
export function resealAccess(config: ClusterConfig, seal: Seal, id: string): ClusterConfig | undefined {
  const access = config.datastore["external-access"];
  if (access === undefined || sealedWith(access.sealed) === id) return undefined;
  const sealed = seal.seal(seal.open(access.sealed, context), context);
  return { ...config, datastore: { ...config.datastore, "external-access": { ...access, sealed } } };
}
