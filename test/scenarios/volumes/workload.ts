import { webImage } from "../../../packaging/upstream/images/names.ts";

const labels = { app: "sized" };
/** A claim of 100 MiB, and the Pod sized-0 that has it at /data. */
export const objects = [
  {
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    metadata: { name: "sized" },
    spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "100Mi" } } },
  },
  {
    apiVersion: "apps/v1",
    kind: "StatefulSet",
    metadata: { name: "sized" },
    spec: {
      selector: { matchLabels: labels },
      template: {
        metadata: { labels },
        spec: {
          terminationGracePeriodSeconds: 1,
          containers: [
            {
              name: "shell",
              image: webImage,
              imagePullPolicy: "IfNotPresent",
              command: ["sleep", "3600"],
              volumeMounts: [{ name: "data", mountPath: "/data" }],
            },
          ],
          volumes: [{ name: "data", persistentVolumeClaim: { claimName: "sized" } }],
        },
      },
    },
  },
];
