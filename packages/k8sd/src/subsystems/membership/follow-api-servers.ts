import { isDeepStrictEqual } from "node:util";
import { writeEndpoints } from "@k8sd/apiserver-proxy/endpoints-file.ts";
import { apiserverProxyEndpoints } from "../../core/components/k8s-apiserver-proxy.ts";
import { allOf, apiServersOf } from "../../core/ledger/member-addresses.ts";
import type { LocalNode } from "../../core/node/record.ts";
import type { Controller } from "../../core/operations/controller.ts";
import type { Roster } from "../../core/peers/roster.ts";
import type { MemberMesh } from "../../core/peers/run-mesh.ts";

/** Reads only memory. */
const lookMs = 500;

/** Keeps the API server proxy of a worker up to date. API servers on nodes that the mesh sees as dead come last. */
export function followApiServers(
  { config, spec }: LocalNode,
  deps: { readonly roster: Pick<Roster, "members">; readonly mesh: Pick<MemberMesh, "liveness"> },
): Controller {
  let written: unknown;
  return {
    name: "follow-api-servers",
    reconcile: async () => {
      const members = deps.roster.members();
      const liveness = deps.mesh.liveness();
      const dead = members.filter(({ id }) => liveness?.get(id)?.state === "dead");
      const wanted = { ...apiServersOf(config, members), dead: allOf(apiServersOf(config, dead)) };
      // Until the first control plane is known, the endpoints that the join wrote stay.
      if (wanted.addresses.length === 0 || isDeepStrictEqual(wanted, written)) return lookMs;
      await writeEndpoints(apiserverProxyEndpoints(spec.paths), wanted.addresses, wanted.dead, wanted.fallbacks);
      written = wanted;
      return lookMs;
    },
  };
}
