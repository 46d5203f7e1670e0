import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import type { Logger } from "pino";
import { createMemberCalls, type EtcdMembersOptions } from "../../core/datastore/etcd/member-calls.ts";
import type { Controller } from "../../core/operations/controller.ts";
import { maintainEtcd } from "./defragment-members.ts";
import { noteDefragmented } from "./last-defragmentation.ts";

export interface DefragmentDeps {
  /** The first endpoint is this node's own. */
  readonly connect: () => Promise<EtcdMembersOptions>;
  readonly datastore: () => Promise<Datastore>;
  readonly log: Logger;
  readonly now: () => number;
}

const periodMs = 60_000;
/** Somebody is probably making room, and the cluster waits for it. */
const fullMs = 20_000;

/** Defragments etcd and keeps free space in its quota. */
export function maintainDatastore({ connect, datastore, log, now }: DefragmentDeps): Controller {
  return {
    name: "maintain-datastore",
    reconcile: async (signal) => {
      const options = await connect();
      const calls = createMemberCalls(options);
      try {
        const { defragmented, full } = await maintainEtcd({ calls, log }, options.endpoints[0] ?? "", signal);
        // A full datastore would refuse this write too.
        if (full !== "still full") await noteDefragmented(await datastore(), defragmented, now(), signal);
        return full === "still full" ? fullMs : periodMs;
      } finally {
        calls.close();
      }
    },
  };
}
