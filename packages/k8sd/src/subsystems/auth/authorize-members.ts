import { writeFileIfChanged } from "@k8sd/lib/write-file.ts";
import { authorizationConfig } from "../../core/components/authorization.ts";
import type { LocalNode } from "../../core/node/record.ts";
import type { Controller } from "../../core/operations/controller.ts";
import { resyncMs } from "../../core/operations/triggers.ts";
import type { KnownMember } from "../../core/peers/roster.ts";

/**
 * Lists the members in kube-apiserver's authorization configuration, which refuses the certificates of all other nodes.
 */
export function authorizeMembers(
  { nodeId, spec }: Pick<LocalNode, "nodeId" | "spec">,
  deps: { readonly members: () => readonly Pick<KnownMember, "id">[] },
): Controller {
  return {
    name: "authorize-members",
    reconcile: async () => {
      const members = deps.members();
      // Until this node is in the roster, the roster is not complete.
      if (!members.some(({ id }) => id === nodeId)) return resyncMs;
      const ids = members.map(({ id }) => id);
      await writeFileIfChanged(authorizationConfig(spec, ids));
      return resyncMs;
    },
  };
}
