import type { Manifest, Volume, VolumeMount } from "../../../core/kube/resources.ts";

export const certificateDirectory = "/etc/traefik/default-certificate";

interface Owner {
  readonly namespace: string;
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
}

interface DefaultCertificate {
  readonly objects: readonly Manifest[];
  readonly volumes: readonly Volume[];
  readonly mounts: readonly VolumeMount[];
}

/**
 * Gives Traefik the certificate for hosts that have none of their own. The settings and the Secret are in one directory, which
 * Traefik watches, so that a renewed certificate is used without a restart.
 */
export function defaultCertificate(secret: string | undefined, { namespace, name, labels }: Owner): DefaultCertificate {
  if (!secret) return { objects: [], volumes: [], mounts: [] };
  const settings = {
    tls: {
      stores: {
        default: {
          defaultCertificate: {
            certFile: `${certificateDirectory}/tls.crt`,
            keyFile: `${certificateDirectory}/tls.key`,
          },
        },
      },
    },
  };
  const volume = "default-certificate";
  return {
    // JSON is YAML too.
    objects: [
      {
        apiVersion: "v1",
        kind: "ConfigMap",
        metadata: { namespace, name, labels },
        data: { "settings.yaml": JSON.stringify(settings) },
      },
    ],
    volumes: [
      {
        name: volume,
        // Traefik starts without the Secret, and gets it when it is created.
        projected: { sources: [{ configMap: { name } }, { secret: { name: secret, optional: true } }] },
      },
    ],
    mounts: [{ name: volume, mountPath: certificateDirectory, readOnly: true }],
  };
}
