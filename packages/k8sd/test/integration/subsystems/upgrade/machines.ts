import { createHash } from "node:crypto";
import { AppError } from "@k8sd/lib/app-error.ts";
import type { KubeClient } from "../../../../src/core/kube/kube-client.ts";
import { nodeIdOf } from "../../../../src/core/node/key.ts";
import type { Installation, InstalledRelease, Releases } from "../../../../src/subsystems/upgrade/checks/releases.ts";

export const releaseOf = (k8sd: string, kubernetes?: string): InstalledRelease => ({
  revision: `r-${k8sd}`,
  k8sd,
  folder: `/snap/k8s/r-${k8sd}`,
  ...(kubernetes === undefined ? {} : { kubernetes }),
});

/** A machine whose installer ends as soon as somebody looks. */
export class Machine implements Releases {
  current = releaseOf("0.4.0");
  next: InstalledRelease | undefined = releaseOf("0.5.0");
  failure: string | undefined;
  unready = "";
  private state: Installation = "none";
  readonly name: string;
  readonly key: string;
  readonly id: string;
  private readonly history: string[];

  constructor(name: string, history: string[]) {
    this.name = name;
    this.history = history;
    this.key = createHash("sha256").update(name).digest("hex");
    this.id = nodeIdOf(this.key);
  }

  read = async () => ({ current: this.current, ...(this.next === undefined ? {} : { next: this.next }) });
  installation = async () => this.state;
  forget = async () => {
    this.state = "none";
  };
  install = async (release: InstalledRelease) => {
    this.history.push(this.name);
    if (this.failure !== undefined) {
      this.state = { failure: this.failure };
      return;
    }
    this.current = release;
    this.next = undefined;
  };
}

/** Nodes that can be cordoned, with Pods that can be evicted. */
export function fakeKubernetes() {
  const cordoned = new Set<string>();
  const log: string[] = [];
  const pods = [
    { name: "web", node: "n1", controlled: true },
    { name: "bare", node: "n1", controlled: false },
    { name: "database", node: "n2", controlled: true },
  ];
  let budget = 0;
  const nodes = () =>
    ["n1", "n2", "w1"].map((name) => ({
      metadata: { name },
      spec: cordoned.has(name) ? { unschedulable: true } : {},
      status: { conditions: [{ type: "Ready", status: "True" }] },
    }));
  const client = {
    get: async (_type: object, { name }: { name: string }) => nodes().find(({ metadata }) => metadata.name === name),
    list: async ({ plural }: { plural: string }, { fieldSelector = "" }: { fieldSelector?: string }) => {
      const wanted = fieldSelector.split("=")[1];
      if (plural === "nodes") return { items: nodes().filter(({ metadata }) => !wanted || metadata.name === wanted) };
      const found = pods.filter(({ node }) => node === wanted);
      return {
        items: found.map(({ name, controlled }) => ({
          metadata: { name, ...(controlled ? { ownerReferences: [{ kind: "ReplicaSet", controller: true }] } : {}) },
          status: { phase: "Running" },
        })),
      };
    },
    patch: async (_type: object, { name }: { name: string }, { spec }: { spec: { unschedulable: boolean | null } }) => {
      if (spec.unschedulable) cordoned.add(name);
      else cordoned.delete(name);
      log.push(`${spec.unschedulable ? "cordon" : "uncordon"} ${name}`);
    },
    evict: async ({ name }: { name: string }) => {
      if (name === "database" && budget++ === 0)
        throw new AppError("conflict", "its disruption budget does not allow it");
      log.push(`evict ${name}`);
      pods.splice(
        pods.findIndex((pod) => pod.name === name),
        1,
      );
    },
  };
  return { log, client: client as unknown as KubeClient };
}
