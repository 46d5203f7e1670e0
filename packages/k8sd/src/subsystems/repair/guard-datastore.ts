import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import { withDeadline } from "@k8sd/lib/wait.ts";
import type { Logger } from "pino";
import type { ServiceManager } from "../../core/host/services/service-manager.ts";
import { createLedger } from "../../core/ledger/ledger.ts";
import { dataCondition } from "../../core/node/lost-data.ts";
import type { Notice, Notices } from "../../core/node/notices.ts";
import type { LocalNode } from "../../core/node/record.ts";
import type { Journal } from "../../core/node-db/journal.ts";
import type { Controller } from "../../core/operations/controller.ts";
import { type DataDamage, dataLocation, findDataDamage, findFileDamage } from "./find-data-damage.ts";
import { lostDataNotice } from "./lost-data-notice.ts";

export interface GuardDeps {
  /** The member's connection, which is refused while the data is lost. */
  readonly datastore: () => Promise<Datastore>;
  /** Opens another connection. */
  readonly connect: () => Promise<Datastore>;
  /** True when other etcd members have copies of the data. */
  readonly hasPeers: () => boolean;
  readonly services: Pick<ServiceManager, "logs" | "start" | "stop">;
  readonly journal: Pick<Journal, "newest">;
  readonly notices: Pick<Notices, "set">;
  readonly log: Logger;
}

/** k8sd's own engines do not start without their data, so only the status waits for this. */
const calmMs = 10_000;
/** While something is wrong, and for an external etcd, which can come back empty at any time. */
const alertMs = 2_000;
const readMs = 3_000;
const apiServer = "kube-apiserver";

/**
 * Keeps kube-apiserver stopped while the datastore does not have the cluster's record, because kubelet deletes the Pods that an
 * empty cluster does not list. An etcd member without data reads the record from its peers.
 */
export function guardDatastore(node: LocalNode, deps: GuardDeps): Controller {
  const { services, notices, log } = deps;
  const { spec } = node;
  let lost: DataDamage | undefined;
  let isListening = false;

  async function readClusterId(signal: AbortSignal): Promise<string | undefined> {
    await using own = lost === undefined ? undefined : await deps.connect();
    return (await createLedger(own ?? (await deps.datastore())).cluster(withDeadline(signal, readMs)))?.id;
  }

  async function look(signal: AbortSignal): Promise<DataDamage | "intact" | "silent"> {
    let id: string | undefined;
    try {
      id = await readClusterId(signal);
    } catch {
      signal.throwIfAborted();
      // The recovery knows which of the other members can help.
      if (deps.hasPeers()) return "silent";
      return (await findDataDamage(spec, services, signal)) ?? "silent";
    }
    if (id === node.clusterId) return "intact";
    const content = id === undefined ? "has no record of this cluster" : `belongs to another cluster, ${id}`;
    return { what: `the datastore at ${await dataLocation(spec)} ${content}`, isAbsent: true };
  }

  /** SQLite keeps working with a file that was deleted after it opened it. */
  async function deletedFileNotice(): Promise<Notice | undefined> {
    const damage = spec.datastore.engine === "sqlite" ? await findFileDamage(spec) : undefined;
    if (damage === undefined) return undefined;
    const message = `${damage.what}, and the running datastore loses data when it stops. Run 'k8s snapshot save' now, and restore that snapshot`;
    return { reason: "FileLost", message, harmless: true };
  }

  return {
    name: "guard-datastore",
    reconcile: async (signal) => {
      // A restore pauses the controllers, and the next guard looks again.
      if (!isListening) signal.addEventListener("abort", () => notices.set(dataCondition, undefined), { once: true });
      isListening = true;
      const found = await look(signal);
      if (typeof found === "object") {
        if (found.what !== lost?.what) log.error({ reason: found.what }, "The cluster's data is lost");
        lost = found;
        const notice = await lostDataNotice(node, found, deps.journal);
        signal.throwIfAborted();
        notices.set(dataCondition, notice);
        if (node.kubernetes) await services.stop(apiServer, signal);
        return alertMs;
      }
      if (found === "silent") {
        // The files are in order again, and the status has another reason for the silence.
        notices.set(dataCondition, undefined);
        return alertMs;
      }
      notices.set(dataCondition, await deletedFileNotice());
      if (lost !== undefined) {
        log.info("The cluster's data is back");
        if (node.kubernetes) await services.start(apiServer, signal);
        lost = undefined;
      }
      return spec.datastore.engine === "external" ? alertMs : calmMs;
    },
  };
}
