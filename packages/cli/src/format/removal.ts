import type { Output } from "./output.ts";

export function removedOutput(name: string): Output {
  return { plain: () => `Removed ${name} from cluster.\n`, json: () => ({ name }), yaml: () => ({ name }) };
}

/** @param left directories that still have files */
export function leftOutput(name: string, left: readonly string[] = []): Output {
  const rest =
    left.length === 0
      ? "The node is cleaned up."
      : `These directories still have files, which k8sd did not create or cannot delete: ${left.join(", ")}.`;
  const data = { name, ...(left.length === 0 ? {} : { left }) };
  return { plain: () => `${name} has left the cluster. ${rest}\n`, json: () => data, yaml: () => data };
}
