import type { Role } from "./components/component.ts";
import type { Endpoint } from "./http/endpoint.ts";
import type { KubeClient } from "./kube/kube-client.ts";
import type { Connections } from "./node/connections.ts";
import type { LocalNode } from "./node/record.ts";
import type { Controller } from "./operations/controller.ts";
import type { Operation } from "./operations/operation.ts";
import type { Trigger } from "./operations/triggers.ts";

/** The parts that a subsystem adds to the daemon. Its entry file returns them; `daemon/subsystems.ts` lists the entry files. */
export interface Subsystem {
  readonly routes?: readonly Endpoint[];
  readonly operations?: readonly Operation[];
  /** Runs once, before the node's services start. An error is logged. */
  prepare?(signal: AbortSignal): Promise<unknown>;
  /** Run as long as the daemon does. */
  readonly controllers?: readonly Controller[];
  /**
   * Run while the node is a member, and pause while an operation needs the datastore alone. `false` stands for a
   * controller that this member does not need.
   */
  memberControllers?(member: Member): readonly (Controller | false)[];
  /** In the text format of Prometheus. */
  metrics?(signal: AbortSignal): Promise<string>;
  close?(): Promise<void>;
}

/** A running member of a cluster, as its controllers see it. */
export interface Member extends Pick<Connections, "datastore" | "kube"> {
  /** The node when its controllers started; `Core.self` returns the current one. */
  readonly node: LocalNode;
  readonly role: Role;
  readonly isControlPlane: boolean;
  /** True on a control plane that runs Kubernetes. */
  readonly hasApiServer: boolean;
  /** Connects to Kubernetes with the credentials of a component, which workers have too. */
  kubeAs(component: "kubelet" | "proxy"): () => Promise<KubeClient>;
  /** Fires when a key with this prefix changes in the datastore. Never on a worker. */
  onKeys(prefix: string): Trigger;
  /** Delays a controller's first run until this node's kube-apiserver is ready, if it has one. */
  afterApiServer(controller: Controller): Controller;
}
