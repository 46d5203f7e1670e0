import type { Core } from "../../core/core.ts";
import { answers } from "../../core/http/endpoint.ts";
import { definedOnly } from "../../core/node/spec.ts";
import type { Subsystem } from "../../core/subsystem.ts";
import { checkNode } from "./check-node.ts";
import { observeComponents } from "./observe-components.ts";

/** `k8s security check`. */
export function createSecurity({ self, host, now }: Core): Subsystem {
  return {
    routes: [
      answers("securityCheck", async ({ signal }) => {
        const node = self();
        const components = await observeComponents(node, host, now(), signal);
        return checkNode(node.spec, definedOnly(node.nodeConfig.extraArgs), components);
      }),
    ],
  };
}
