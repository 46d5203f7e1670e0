import { deadline } from "../client/client.ts";
import { type Kube, openKube } from "../client/kube.ts";
import { failing } from "../terminal/cli-error.ts";
import { confirm } from "../terminal/confirm-plan.ts";
import type { CliDeps } from "../terminal/deps.ts";

interface Listed {
  readonly metadata: {
    readonly name: string;
    readonly namespace?: string;
    readonly labels?: Readonly<Record<string, string>>;
  };
}

interface TypeDefinition {
  readonly spec: {
    readonly group: string;
    readonly names: { readonly kind: string; readonly plural: string };
    readonly versions: readonly { readonly name: string; readonly storage: boolean }[];
  };
}

interface UserObject {
  /** `HTTPRoute default/blog` */
  readonly title: string;
  readonly path: string;
}

const featureLabel = "k8sd.io/feature";
/** MetalLB writes these itself. */
const reports = new Set(["ServiceL2Status", "ServiceBGPStatus", "ConfigurationState"]);
const definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";

/** Lists the objects that `k8s disable --purge` deletes, and asks. @returns a function that deletes them */
export async function planPurge(
  features: readonly string[],
  { asks, timeout }: { readonly asks: boolean; readonly timeout: number },
  deps: CliDeps,
): Promise<(signal: AbortSignal) => Promise<void>> {
  const objects = await findUserObjects(await openKube(deps.root, deadline(timeout)), features).catch(
    failing("Cannot list the objects to delete, so nothing was changed."),
  );
  if (objects.length > 0) {
    deps.printError(`--purge deletes these objects:\n${objects.map(({ title }) => `  ${title}\n`).join("")}`);
    if (asks) await confirm(deps);
  }
  return async (signal) => {
    const kube = await openKube(deps.root, signal);
    for (const { title, path } of objects) {
      await kube.delete(path).catch(failing(`Cannot delete ${title}. Run this command again.`));
    }
  };
}

/** Finds the objects that keep the types of disabled features in the cluster. Types that k8sd did not create are left out. */
export async function findUserObjects(
  kube: Pick<Kube, "list">,
  features: readonly string[],
): Promise<readonly UserObject[]> {
  const selector = encodeURIComponent(`${featureLabel} in (${features.join(",")})`);
  const found: UserObject[] = [];
  for (const { spec } of await kube.list<TypeDefinition>(`${definitions}?labelSelector=${selector}`)) {
    const api = `/apis/${spec.group}/${spec.versions.find(({ storage }) => storage)?.name}`;
    const { kind, plural } = spec.names;
    if (reports.has(kind)) continue;
    for (const { metadata } of await kube.list<Listed>(`${api}/${plural}`)) {
      const { name, namespace, labels } = metadata;
      if (labels?.[featureLabel] !== undefined) continue;
      found.push(
        namespace === undefined
          ? { title: `${kind} ${name}`, path: `${api}/${plural}/${name}` }
          : { title: `${kind} ${namespace}/${name}`, path: `${api}/namespaces/${namespace}/${plural}/${name}` },
      );
    }
  }
  return found;
}
