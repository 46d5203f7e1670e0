import type { IHTTPGetAction } from "kubernetes-models/v1";
import type { Container, Frozen, SecurityContext, Toleration } from "../../../core/kube/resources.ts";

/** A dead node keeps its Pods for this time, in place of Kubernetes' 300 s, so that a feature is soon back elsewhere. */
const deadNodeSeconds = 30;

/** Features also run on control planes, which may be the only nodes. */
export const systemTolerations: readonly Toleration[] = [
  { key: "CriticalAddonsOnly", operator: "Exists" },
  { key: "node-role.kubernetes.io/control-plane", operator: "Exists", effect: "NoSchedule" },
  ...["not-ready", "unreachable"].map(
    (state): Toleration => ({
      key: `node.kubernetes.io/${state}`,
      operator: "Exists",
      effect: "NoExecute",
      tolerationSeconds: deadNodeSeconds,
    }),
  ),
];

/** The security context of a container that needs no rights on its node. */
export const unprivileged: SecurityContext = {
  allowPrivilegeEscalation: false,
  capabilities: { drop: ["ALL"] },
  readOnlyRootFilesystem: true,
  runAsGroup: 65_534,
  runAsNonRoot: true,
  runAsUser: 65_534,
  seccompProfile: { type: "RuntimeDefault" },
};

export type HttpCheck = Frozen<IHTTPGetAction>;
export type Probes = Required<Pick<Container, "livenessProbe" | "readinessProbe">>;

/**
 * Probes that suit a busy machine, on which a program that works answers late. To restart it would interrupt its users and make the machine
 * busier, so only a program that is silent for two minutes is restarted.
 * @param everySeconds between looks whether it is ready
 */
export function probes(alive: HttpCheck, ready: HttpCheck, everySeconds = 5): Probes {
  return {
    livenessProbe: { httpGet: alive, periodSeconds: 20, timeoutSeconds: 15, failureThreshold: 6 },
    readinessProbe: { httpGet: ready, periodSeconds: everySeconds, timeoutSeconds: 5 },
  };
}
