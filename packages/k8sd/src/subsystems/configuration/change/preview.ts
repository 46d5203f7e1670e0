import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import type { Role } from "../../../core/components/component.ts";
import { virtualIpService } from "../../../core/components/keepalived.ts";
import type { ClusterConfig } from "../../../core/config/types.ts";
import type { ServiceFiles } from "../../../core/host/services/service-files.ts";
import type { LocalNode } from "../../../core/node/record.ts";
import { findServiceChanges, runningComponents } from "../../../core/node/service-changes.ts";
import { changeNode } from "../../../core/node/spec.ts";
import type { NodeEffect } from "./configure.ts";

interface Member {
  readonly id: string;
  readonly name: string;
  readonly role: Role;
  readonly state: string;
  readonly addresses: readonly string[];
  readonly k8sdAddress: string;
}

type Files = Pick<ServiceFiles, "preview" | "isOutdated">;

export interface PreviewDeps {
  readonly self: () => LocalNode;
  readonly members: () => readonly Member[];
  /** Of this node. */
  readonly files: Files;
}

/**
 * Effects of a configuration on each node. The files of this node are read; other nodes count as nodes without arguments of
 * their own, so that the answer does not need the other nodes.
 */
export function createPreview({ self, members, files }: PreviewDeps) {
  return async (config: ClusterConfig): Promise<readonly NodeEffect[]> => {
    const own = self();
    const others = members().filter(({ id, state }) => id !== own.nodeId && state === "active");
    const nodes = [{ before: own, read: files }, ...others.map((member) => unreadNode(own, member))];
    const effects = await Promise.all(
      nodes.map(async ({ before, read }) => {
        const after = changeNode(before, { config });
        const changes = await findServiceChanges(before, after, read);
        const restarted = changes.filter(({ action }) => action !== "reload").map(({ service }) => service);
        return {
          node: before.name,
          files: changes.flatMap((change) => change.files),
          services: before.spec.virtualIp === after.spec.virtualIp ? restarted : [...restarted, virtualIpService],
        };
      }),
    );
    return effects.filter(({ files, services }) => files.length + services.length > 0);
  };
}

function unreadNode(own: LocalNode, { name, role, addresses, k8sdAddress }: Member) {
  const nodeConfig = { ...own.nodeConfig, extraArgs: {} };
  const before = changeNode(own, { name, hostname: name, role, addresses, k8sdAddress, nodeConfig });
  return { before, read: filesAsRendered(before) };
}

function filesAsRendered(node: LocalNode): Files {
  const known = new Map(runningComponents(node).map(({ name, render }) => [name, render(node.spec).service]));
  const { args } = node.spec.paths;
  return {
    isOutdated: async () => false,
    preview: async (spec) => {
      const now = known.get(spec.name);
      const configuration = spec.files.filter(
        (file) => !now?.files.some(({ path, content }) => path === file.path && content === file.content),
      );
      const paths = [
        ...(isDeepStrictEqual(now?.args, spec.args) ? [] : [join(args, spec.name)]),
        ...(isDeepStrictEqual(now?.env, spec.env) ? [] : [join(args, `${spec.name}-env`)]),
        ...configuration.map(({ path }) => path),
      ];
      return { paths, edits: [] };
    },
  };
}
