import { join } from "node:path";
import { enabledComponents } from "../components/all-components.ts";
import type { ComponentSpec, NodeSpec } from "../components/component.ts";
import type { Edit } from "../host/services/manual-edits.ts";
import type { ServiceFiles } from "../host/services/service-files.ts";
import { accessId, accessPaths } from "./datastore-access.ts";
import type { Notice } from "./notices.ts";
import { type LocalNode, serviceStages } from "./record.ts";

/** What happens to one service of a node so that it runs as it shall. */
export interface ServiceChange {
  readonly service: string;
  readonly action:
    | "start"
    /** Its files change, and it reads them when it starts. */
    | "update"
    /** Only files change that it reads again while it runs. */
    | "reload"
    /** Somebody changed its files after it was started. */
    | "restart"
    | "stop";
  /** Files that k8sd writes. */
  readonly files: readonly string[];
}

/** The components that run on a node, in start order. */
export function runningComponents(node: LocalNode): readonly ComponentSpec[] {
  const names = serviceStages(node).flat();
  return enabledComponents(node.spec).filter(({ name }) => names.includes(name));
}

/** What differs between a node as it is and as it shall be, in start order. Reads the files, and changes nothing. */
export async function findServiceChanges(
  before: LocalNode,
  after: LocalNode,
  files: Pick<ServiceFiles, "preview" | "isOutdated">,
): Promise<readonly ServiceChange[]> {
  const had = new Set(runningComponents(before).map(({ name }) => name));
  const wanted = runningComponents(after);
  // kube-apiserver reads the authority of an external etcd only when it starts.
  const access = accessId(before.spec) === accessId(after.spec) ? [] : accessPaths(after.spec.paths);
  const changes = await Promise.all(
    wanted.map(async ({ name: service, render }): Promise<readonly ServiceChange[]> => {
      const spec = render(after.spec).service;
      const { paths, followsEdit } = await files.preview(spec, "keep");
      if (!had.has(service)) return [{ service, action: "start", files: paths }];
      const all = service === "kube-apiserver" ? [...paths, ...access] : paths;
      // A failure after a manual edit must not count against the cluster's configuration.
      if (followsEdit && all.length === paths.length) return [{ service, action: "restart", files: paths }];
      const action = all.every((path) => spec.reloads?.includes(path)) ? "reload" : "update";
      if (all.length > 0) return [{ service, action, files: all }];
      return (await files.isOutdated(spec)) ? [{ service, action: "restart", files: [] }] : [];
    }),
  );
  const over = [...had].filter((name) => !wanted.some((component) => component.name === name));
  return [...changes.flat(), ...over.map((service): ServiceChange => ({ service, action: "stop", files: [] }))];
}

/** Describes what somebody changed by hand in the files of the node's services; undefined when nothing was changed. */
export async function findEdits(node: LocalNode, files: Pick<ServiceFiles, "preview">): Promise<Notice | undefined> {
  const found = await Promise.all(
    runningComponents(node).map(async ({ name, render }) => ({
      name,
      ...(await files.preview(render(node.spec).service, "keep")),
    })),
  );
  const edits = found.flatMap(({ name, edits }) => edits.map((edit) => describeEdit(name, edit)));
  const kept = edits.length === 0 ? [] : [`changed by hand and kept: ${edits.join(", ")}`];
  const ignored = found.flatMap(({ name, invalid }) =>
    invalid === undefined
      ? []
      : `k8sd does not fit its settings to any argument that you wrote into ${join(node.spec.paths.args, name)}, until you correct this one: ${invalid}`,
  );
  const message = [...ignored, ...kept].join("; ");
  if (message === "") return undefined;
  return { reason: ignored.length > 0 ? "InvalidByHand" : "ChangedByHand", message, harmless: true };
}

function describeEdit(service: string, { name, theirs }: Edit): string {
  // Without the value, which may be a secret.
  if (name.startsWith("/")) return name;
  return `${name} of ${service}${theirs === undefined ? " (removed)" : ""}`;
}

/** The node with what somebody changed by hand, which decides where a program is reached. */
export function withEdits(spec: NodeSpec, service: string, edits: readonly Edit[]): NodeSpec {
  const theirs = edits.flatMap(({ name, theirs }) => (name.startsWith("--") ? [[name, theirs ?? null] as const] : []));
  const args = { ...spec.extraArgs[service], ...Object.fromEntries(theirs) };
  return { ...spec, extraArgs: { ...spec.extraArgs, [service]: args } };
}
