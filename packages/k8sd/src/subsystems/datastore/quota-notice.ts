import { join } from "node:path";
import type { StatusResult } from "@k8sd/datastore/client/datastore.ts";
import { formatBytes } from "@k8sd/lib/bytes.ts";
import type { NodeSpec } from "../../core/components/component.ts";
import type { ServiceManager } from "../../core/host/services/service-manager.ts";
import type { Notice } from "../../core/node/notices.ts";

type Usage = Pick<StatusResult, "dbSize" | "dbSizeInUse" | "dbSizeQuota" | "errors">;

export interface QuotaDeps {
  readonly spec: Pick<NodeSpec, "datastore"> & { readonly paths: Pick<NodeSpec["paths"], "args"> };
  readonly services: Pick<ServiceManager, "unitOf">;
  /** What takes most of the space; undefined when it is not known yet. */
  readonly consumer: () => Promise<string | undefined>;
}

/** Of the quota. The datastore reuses the free pages of its file, so only those in use count. */
const nearlyFull = 0.8;
/** Below this part of the quota, k8sd's defragmentation ends the alarm. */
const resumes = 0.9;

/** Reports a datastore that has reached its quota or is near it. */
export async function quotaNotice(usage: Usage, deps: QuotaDeps): Promise<Notice | undefined> {
  const { dbSize, dbSizeInUse: inUse, dbSizeQuota: quota, errors } = usage;
  const isFull = errors.some((error) => error.includes("NOSPACE"));
  if (!isFull && (quota === 0 || inUse < nearlyFull * quota)) return undefined;
  const isOurs = ["sqlite", "etcd"].includes(deps.spec.datastore.engine);
  const size = quota === 0 ? formatBytes(inUse) : `${formatBytes(inUse)} of ${formatBytes(quota)}`;
  if (isOurs && isFull && inUse < resumes * quota) {
    // These are the sizes of one member.
    const others = deps.spec.datastore.engine === "etcd" ? ". A raised quota must be set on each control plane" : "";
    const message = `the datastore reached its quota and has room again (${size}). k8sd defragments it and resumes writes within a minute${others}`;
    return { reason: "QuotaFull", message, rootCause: true };
  }
  const consumer = await deps.consumer();
  const facts = consumer === undefined ? size : `${size}, mostly ${consumer}`;
  const raise = isOurs
    ? raiseQuota(2 * Math.max(quota, dbSize), deps)
    : `raise its quota${isFull ? "; then compact and defragment it, and disarm its alarm" : ""}`;
  const remedy = `Delete objects, or ${raise}`;
  if (isFull) {
    const message = `the datastore is full (${facts}) and refuses writes. ${remedy}`;
    return { reason: "QuotaFull", message, rootCause: true };
  }
  const message = `the datastore uses ${Math.floor((100 * inUse) / quota)} % of its quota (${facts}). ${remedy}`;
  return { reason: "NearlyFull", message, harmless: true };
}

/** By hand, because both 'k8s set' and k8sd's own restart of a datastore begin with a write. */
function raiseQuota(bytes: number, { spec, services }: QuotaDeps): string {
  const [service, where] =
    spec.datastore.engine === "etcd" ? ["etcd", " on each control plane in turn"] : ["k8s-datastore", ""];
  const edit = `echo --quota-backend-bytes=${bytes} >> ${join(spec.paths.args, service)}`;
  const unit = services.unitOf?.(service);
  const command = unit === undefined ? `'${edit}' and restart ${service}` : `'${edit} && systemctl restart ${unit}'`;
  return `raise the quota as root${where}: run ${command}`;
}
