import { writeFileIfChanged } from "@k8sd/lib/write-file.ts";
import { authorizationConfig } from "../../core/components/authorization.ts";
import type { LocalNode } from "../../core/node/record.ts";
import type { Controller } from "../../core/operations/controller.ts";
import type { KnownMember } from "../../core/peers/roster.ts";

/** Reads only memory. */
const lookMs = 500;

/**
 * Lists the members in kube-apiserver's authorization configuration, which refuses the certificates of all other nodes.
 */
export function authorizeMembers(
  { nodeId, spec }: Pick<LocalNode, "nodeId" | "spec">,
  deps: { readonly members: () => readonly Pick<KnownMember, "id">[] },
): Controller {
  let written: readonly unknown[] | undefined;
  return {
    name: "authorize-members",
    reconcile: async () => {
      const members = deps.members();
      // Until this node is in the roster, the roster is not complete.
      if (members === written || !members.some(({ id }) => id === nodeId)) return lookMs;
      const ids = members.map(({ id }) => id);
      await writeFileIfChanged(authorizationConfig(spec, ids));
      written = members;
      return lookMs;
    },
  };
}
