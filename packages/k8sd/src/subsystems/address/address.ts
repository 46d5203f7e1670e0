import type { Core } from "../../core/core.ts";
import { readSockets } from "../../core/host/sockets.ts";
import { storedFields } from "../../core/node/stored-node.ts";
import { operation } from "../../core/operations/operation.ts";
import type { Subsystem } from "../../core/subsystem.ts";
import type { Recovery } from "../recovery/api.ts";
import { createAddressExecutors } from "./executors.ts";
import { followAddress } from "./follow-address.ts";
import { holdAddress } from "./hold-address.ts";
import { createMoves } from "./move-member.ts";
import { setAddressOperation } from "./plan.ts";
import { reconnectServices } from "./reconnect-services.ts";
import { reportOwnAddress } from "./report-own-address.ts";
import { addressRoutes } from "./routes.ts";
import { createSetAddress } from "./set-address.ts";
import { updateOwnRecord } from "./update-own-record.ts";

/** Changes of a node's address, and what the ledger records about this node. */
export function createAddress(core: Core, uses: { readonly recovery: Recovery }): Subsystem {
  const own = createSetAddress(core, uses.recovery);
  return {
    routes: addressRoutes(own, createMoves(core)),
    operations: [
      operation(setAddressOperation, {
        input: storedFields(["before", "after"], core.nodeForm),
        executors: createAddressExecutors(core),
      }),
    ],
    controllers: [
      followAddress(core, own.start),
      holdAddress(core),
      reconnectServices(core, () => readSockets("tcp", "connected")),
    ],
    memberControllers: ({ node, isControlPlane, datastore }) => [
      isControlPlane && reportOwnAddress(node, core),
      isControlPlane &&
        updateOwnRecord(node.nodeId, { datastore, versions: core.versions, meshPeer: core.nodeKey.meshPeer }),
    ],
  };
}
