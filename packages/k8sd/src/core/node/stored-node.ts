import type { NodeSpec } from "../components/component.ts";
import { withAllSections } from "../config/types.ts";
import type { StoredForm } from "../operations/plan.ts";
import type { LocalNode, NodeRecord } from "./record.ts";
import { describeNode, type NodeFacts } from "./spec.ts";

export function readNodeRecord(stored: unknown): NodeRecord {
  const record = isComputedForm(stored) ? fromComputedForm(stored) : (stored as NodeRecord);
  return { ...record, config: withAllSections(record.config) };
}

/** Stores a node without its spec, which is computed for the current machine when the node is read. */
export function storedNode<N extends LocalNode = LocalNode>(facts: NodeFacts): StoredForm<N> {
  return {
    read: (stored) => describeNode(readNodeRecord(stored), facts) as N,
    write: ({ spec: _computed, ...record }) => record,
  };
}

/** Stores operation input with nodes in the given fields. */
export function storedFields<T extends object, K extends keyof T>(
  fields: readonly K[],
  node: StoredForm<T[K] & LocalNode>,
): StoredForm<T> {
  const each = (value: T, map: (field: T[K]) => unknown): T => ({
    ...value,
    ...Object.fromEntries(fields.map((field) => [field, map(value[field])])),
  });
  return {
    read: (stored) => each(stored as T, node.read),
    write: (value) => each(value, (field) => node.write(field as T[K] & LocalNode)),
  };
}

/** The stored form of k8sd 0.1: a computed spec, called `view`, instead of most inputs. */
type ComputedForm = Omit<NodeRecord, "name" | "hostname" | "role" | "addresses" | "k8sdAddress" | "datastore"> & {
  readonly view: NodeSpec;
  readonly extraSans: readonly string[];
  readonly systemTuning: boolean;
};

function isComputedForm(stored: unknown): stored is ComputedForm {
  return typeof stored === "object" && stored !== null && "view" in stored;
}

function fromComputedForm({ view, extraSans, systemTuning, ...rest }: ComputedForm): NodeRecord {
  const { root, containerd } = view.paths;
  return {
    ...rest,
    name: view.name,
    hostname: view.hostname,
    role: view.role,
    addresses: view.addresses,
    k8sdAddress: view.k8sdAddress,
    nodePodCidrs: view.network.nodePodCidrs,
    datastore: view.datastore,
    signing: view.signing,
    nodeConfig: {
      extraSans,
      disableSystemTuning: !systemTuning,
      containerdBaseDir: containerd.base === root ? undefined : containerd.base,
      extraFiles: view.extraConfigFiles,
      extraArgs: view.extraArgs,
      containerdConfig: view.extraContainerdConfig,
    },
  };
}
