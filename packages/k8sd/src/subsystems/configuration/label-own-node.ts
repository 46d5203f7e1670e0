import { realpath } from "node:fs/promises";
import { basename } from "node:path";
import { isKind } from "@k8sd/lib/app-error.ts";
import { type Labels, markLabel, parseLabels } from "../../core/components/node-labels.ts";
import type { Paths } from "../../core/host/paths.ts";
import { readArgs } from "../../core/host/services/read-args.ts";
import type { KubeClient } from "../../core/kube/kube-client.ts";
import { type Node, nodes } from "../../core/kube/resources.ts";
import type { Controller } from "../../core/operations/controller.ts";

/** Looks into the argument file. */
const periodMs = 2_000;
/** Interval for checking the Node, after which a deleted label is restored. */
const nodeMs = 30_000;
/** Names of the labels that came from the node's arguments, so that those that are no longer there are removed. */
const givenLabels = "k8sd.io/given-labels";
/** The contract's annotation with the package and the Kubernetes of a node. */
const installedVersion = "k8sd.io/version";

export interface OwnLabelsDeps {
  /** Name of the Node. */
  readonly name: string;
  readonly paths: Pick<Paths, "args" | "snap" | "snapCommon">;
  /** The API server, as the node's kubelet, which may change most labels of its own Node. */
  readonly kube: () => Promise<KubeClient>;
  readonly versions: (signal: AbortSignal) => Promise<Readonly<Record<string, string>>>;
}

/**
 * kubelet reads `--node-labels` only when it registers its Node. This applies later changes of the argument, and writes the installed
 * version into an annotation.
 */
export function labelOwnNode({ name, paths, kube, versions }: OwnLabelsDeps): Controller {
  /** k8sd restarts with another package. */
  let version: string | undefined;

  /** @returns undefined while kubelet does not tell its version */
  async function readVersion(signal: AbortSignal): Promise<string | undefined> {
    const { kubernetes: kubernetesVersion } = await versions(signal);
    if (kubernetesVersion === undefined) return undefined;
    // The directory of a package has its revision as a name.
    const revision = basename(await realpath(paths.snap));
    return JSON.stringify({ revision, kubernetesVersion });
  }

  let applied: { readonly text: string; readonly at: number } | undefined;
  return {
    name: "label-own-node",
    reconcile: async (signal) => {
      const args = await readArgs(paths, "kubelet");
      // The file is missing or empty while an editor saves it.
      if (args.size === 0) return periodMs;
      const text = args.get("--node-labels") ?? "";
      if (applied?.text === text && performance.now() - applied.at < nodeMs) return periodMs;
      using client = await kube();
      const node = await client.get(nodes, { name }, { signal }).catch((error: unknown) => {
        if (isKind(error, "not-found")) return undefined;
        throw error;
      });
      // kubelet registers it with its labels.
      if (node === undefined) return periodMs;
      version ??= await readVersion(signal);
      const { metadata = {} } = node;
      const patch = changeLabels(metadata, parseLabels(text));
      const isVersionKnown = version === undefined || metadata.annotations?.[installedVersion] === version;
      if (patch !== undefined || !isVersionKnown) {
        const annotations = { ...patch?.annotations, ...(isVersionKnown ? {} : { [installedVersion]: version }) };
        await client.patch(nodes, { name }, { metadata: { ...patch, annotations } }, { signal });
      }
      applied = { text, at: performance.now() };
      return periodMs;
    },
  };
}

function changeLabels({ labels = {}, annotations = {} }: NonNullable<Node["metadata"]>, wanted: Labels) {
  const before = (annotations[givenLabels] ?? "").split(",").filter((key) => key !== "");
  const removed = before.filter((key) => !Object.hasOwn(wanted, key) && labels[key] !== undefined);
  const changed = Object.entries(wanted).filter(([key, value]) => labels[key] !== value);
  // k8sd knows its Nodes by the mark, whatever the arguments say.
  const given = Object.keys(wanted).filter((key) => key !== markLabel);
  const isRecorded = given.length === before.length && given.every((key) => before.includes(key));
  if (isRecorded && changed.length === 0 && removed.length === 0) return undefined;
  return {
    labels: { ...Object.fromEntries(changed), ...Object.fromEntries(removed.map((key) => [key, null])) },
    annotations: { [givenLabels]: given.length === 0 ? null : given.join(",") },
  };
}
