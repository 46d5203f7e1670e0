import type { ConnectCephRequest, ConnectCephResponse } from "@k8sd/api-types";
import { toMs } from "@k8sd/lib/duration.ts";
import type { NodeContext } from "../../core/node/context.ts";
import { requireKubernetes } from "../../core/node/require-kubernetes.ts";
import { type AuditedRequest, createAuditedStart } from "../../core/operations/start-audited.ts";
import { type Findings, planConnectCeph } from "./plan.ts";

/** Connects the cluster to an existing Ceph cluster. */
export function createConnectCeph(deps: Pick<NodeContext, "runner" | "audit" | "member" | "connections">) {
  const start = createAuditedStart(deps, "connect-ceph", responseOf);
  return ({ key, check, timeout, ...input }: ConnectCephRequest, by: AuditedRequest) =>
    start(by, toMs(timeout), async () => {
      await requireKubernetes(deps, "connect to Ceph");
      const { fsid, user, namespace } = input;
      return {
        plan: planConnectCeph(input, { check, requestId: by.requestId }),
        secret: { key },
        audit: { action: "ceph.connect", details: { fsid, user, namespace } },
      };
    });
}

function responseOf(result: unknown): ConnectCephResponse {
  const { monitors: _monitors, places: _places, ...response } = result as Findings;
  return response;
}
