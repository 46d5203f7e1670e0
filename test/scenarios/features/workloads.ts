import { webImage } from "../../../packaging/upstream/images/names.ts";

/** The Pods of a workload, which run a script. */
function podsOf(app: string, script: string, container: object) {
  const shell = { name: "shell", image: webImage, imagePullPolicy: "IfNotPresent", command: ["sh", "-c", script] };
  const spec = { terminationGracePeriodSeconds: 1, containers: [{ ...shell, ...container }] };
  return { selector: { matchLabels: { app } }, template: { metadata: { labels: { app } }, spec } };
}

/** The Deployment `busy`, whose autoscaler has to give it a second Pod. */
export const busyDeployment = [
  {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: { name: "busy" },
    spec: podsOf("busy", "while :; do :; done", { resources: { requests: { cpu: "20m" }, limits: { cpu: "100m" } } }),
  },
  {
    apiVersion: "autoscaling/v2",
    kind: "HorizontalPodAutoscaler",
    metadata: { name: "busy" },
    spec: {
      scaleTargetRef: { apiVersion: "apps/v1", kind: "Deployment", name: "busy" },
      minReplicas: 1,
      maxReplicas: 2,
      metrics: [
        { type: "Resource", resource: { name: "cpu", target: { type: "Utilization", averageUtilization: 50 } } },
      ],
    },
  },
];

/** The StatefulSet `ledger`. Each of its three Pods adds its name to /data/names at its start. */
export function ledgerSet(storageClassName?: string) {
  const script = "hostname >> /data/names; sync /data/names; exec sleep 36000";
  const claim = { storageClassName, accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "10Mi" } } };
  return {
    apiVersion: "apps/v1",
    kind: "StatefulSet",
    metadata: { name: "ledger" },
    spec: {
      replicas: 3,
      serviceName: "ledger",
      ...podsOf("ledger", script, { volumeMounts: [{ name: "data", mountPath: "/data" }] }),
      volumeClaimTemplates: [{ metadata: { name: "data" }, spec: claim }],
    },
  };
}
