import { join } from "node:path";
import { exists, namesIn, readTextOrEmpty } from "@k8sd/lib/read-file.ts";
import { z } from "zod";
import { cniConfigName, formerCniConfigName } from "../../../core/components/cni-config.ts";
import type { NodeSpec } from "../../../core/components/component.ts";
import type { Notice } from "../../../core/node/notices.ts";

const plugin = z.object({ type: z.string() });
const configuration = z.union([
  z.object({ plugins: z.array(plugin) }),
  plugin.transform((one) => ({ plugins: [one] })),
]);

/** containerd connects Pods by the first file in its directory, also when another network left it there. */
export async function foreignNetworkNotice(node: NodeSpec): Promise<Notice | undefined> {
  const { cniConf, cniBin } = node.paths;
  const [first] = (await namesIn(cniConf)).filter((name) => /\.(conf|conflist|json)$/.test(name));
  if (first === undefined || first === cniConfigName || first === formerCniConfigName) return undefined;
  const path = join(cniConf, first);
  const text = await readTextOrEmpty(path);
  const types = pluginTypes(text);
  // kubelet says itself that a file is no configuration.
  if (types === undefined) return undefined;
  // Multus adds networks to the one of the next file.
  if (types.some((type) => type.startsWith("multus"))) return undefined;
  const missing: string[] = [];
  for (const type of types) if (!(await exists(join(cniBin, type)))) missing.push(type);
  if (missing.length > 0) {
    const why = `${path} comes before the configuration of k8sd, and its plugin ${missing.join(", ")} is missing in ${cniBin}`;
    return { reason: "ForeignNetwork", message: `Pods of this node get no network: ${why}. Move the file away.` };
  }
  const message = `Pods of this node are connected by ${path}, which comes before the configuration of k8sd. Move the file away unless you want its network.`;
  return { reason: "ForeignNetwork", message, harmless: true };
}

function pluginTypes(text: string): readonly string[] | undefined {
  try {
    return configuration.parse(JSON.parse(text)).plugins.map(({ type }) => type);
  } catch {
    return undefined;
  }
}
