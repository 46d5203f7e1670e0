import { applyDefaults } from "../../core/config/defaults.ts";
import type { Core } from "../../core/core.ts";
import type { KubeClient } from "../../core/kube/kube-client.ts";
import { requireKubernetes } from "../../core/node/require-kubernetes.ts";
import type { AskNode } from "./node-calls.ts";

/** What a control plane uses to manage volumes. */
export interface Cluster {
  readonly kube: KubeClient;
  readonly ask: AskNode;
  /** `local-storage.local-path` */
  directory(): string;
  isMember(node: string): boolean;
  /** False for a node that the mesh reports as dead. */
  isAlive(node: string): boolean;
}

export type OpenCluster = () => Promise<Cluster>;

export const storageConfig = ({ config, self }: Pick<Core, "config" | "self">) =>
  applyDefaults(config.current()?.config ?? self().config)["local-storage"];

export function clusterOpener(core: Core, ask: AskNode): OpenCluster {
  const memberOf = (node: string) => core.members().find(({ name }) => name === node);
  return async () => {
    return {
      kube: await requireKubernetes(core, "manage volumes"),
      ask,
      directory: () => storageConfig(core)["local-path"],
      isMember: (node) => memberOf(node) !== undefined,
      isAlive: (node) => core.liveness()?.get(memberOf(node)?.id ?? "")?.state !== "dead",
    };
  };
}
