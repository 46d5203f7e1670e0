import { isDeepStrictEqual } from "node:util";
import { z } from "zod";

/** A CNI configuration list. Service meshes and others add their plugins to the one of k8sd. */
const chain = z.looseObject({ plugins: z.array(z.looseObject({ type: z.string() })) });

/** k8sd keeps these plugins up to date. It adds its other ones where they are missing, and leaves their settings to the user. */
const ownTypes: ReadonlySet<string> = new Set(["bridge", "portmap"]);

/** What k8sd decides in a configuration list. Throws for other data. */
export function ownPartOfChain(data: unknown): unknown {
  const { cniVersion, name, plugins } = chain.parse(data);
  return { cniVersion, name, plugins: plugins.filter(({ type }) => ownTypes.has(type)) };
}

/**
 * Puts k8sd's part into a list, and keeps the plugins of others in their places.
 * @returns the present text when nothing changes, whatever its layout
 */
export function updateChain(presentText: string, ourText: string): string {
  const [present, ours] = [chain.parse(JSON.parse(presentText)), chain.parse(JSON.parse(ourText))];
  const updated = present.plugins.map(
    (plugin) => (ownTypes.has(plugin.type) && ours.plugins.find(({ type }) => type === plugin.type)) || plugin,
  );
  const missing = ours.plugins.filter((plugin) => !updated.some(({ type }) => type === plugin.type));
  const next = { ...present, ...ours, plugins: [...updated, ...missing] };
  if (isDeepStrictEqual(next, present)) return presentText;
  return isDeepStrictEqual(next, ours) ? ourText : `${JSON.stringify(next, undefined, 2)}\n`;
}
