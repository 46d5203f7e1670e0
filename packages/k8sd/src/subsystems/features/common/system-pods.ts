/** A dead node keeps its Pods for this time, in place of Kubernetes' 300 s, so that a feature is soon back elsewhere. */
const deadNodeSeconds = 30;

/** Features also run on control planes, which may be the only nodes. */
export const systemTolerations = [
  { key: "CriticalAddonsOnly", operator: "Exists" },
  { key: "node-role.kubernetes.io/control-plane", operator: "Exists", effect: "NoSchedule" },
  ...["not-ready", "unreachable"].map((state) => ({
    key: `node.kubernetes.io/${state}`,
    operator: "Exists",
    effect: "NoExecute",
    tolerationSeconds: deadNodeSeconds,
  })),
] as const;

/** The security context of a container that needs no rights on its node. */
export const unprivileged = {
  allowPrivilegeEscalation: false,
  capabilities: { drop: ["ALL"] },
  readOnlyRootFilesystem: true,
  runAsGroup: 65_534,
  runAsNonRoot: true,
  runAsUser: 65_534,
  seccompProfile: { type: "RuntimeDefault" },
} as const;

interface HttpCheck {
  readonly path: string;
  readonly port: string | number;
  readonly scheme?: "HTTPS";
  readonly host?: string;
}

/**
 * Probes that suit a busy machine, on which a program that works answers late. To restart it would interrupt its users and make the machine
 * busier, so only a program that is silent for two minutes is restarted.
 * @param everySeconds between looks whether it is ready
 */
export function probes(alive: HttpCheck, ready: HttpCheck, everySeconds = 5) {
  return {
    livenessProbe: { httpGet: alive, periodSeconds: 20, timeoutSeconds: 15, failureThreshold: 6 },
    readinessProbe: { httpGet: ready, periodSeconds: everySeconds, timeoutSeconds: 5 },
  };
}
