import type { Manifest } from "../../core/kube/resources.ts";

/** A Ceph cluster, and a user of it. */
export interface Ceph {
  readonly fsid: string;
  /** `ip:port` */
  readonly monitors: readonly string[];
  /** Without "client." */
  readonly user: string;
  readonly key: string;
}

/** Where volumes are kept. There is a StorageClass for each. */
export interface CephPlaces {
  readonly rbdPool: string | undefined;
  readonly fsName: string | undefined;
}

interface CephOptions extends CephPlaces {
  /** Of the driver. */
  readonly namespace: string;
}

export const drivers = { rbd: "rbd.csi.ceph.com", fs: "cephfs.csi.ceph.com" } as const;

/**
 * A StorageClass for each CSI driver of Ceph, and what the drivers need to know of the cluster. The classes come first: their
 * parameters cannot change, so Kubernetes refuses another cluster while the drivers still know the present one.
 */
export function cephObjects({ fsid, monitors, user, key }: Ceph, options: CephOptions): readonly Manifest[] {
  const { namespace, rbdPool, fsName } = options;
  const secret = "ceph-csi-secret";
  const secrets = (uses: readonly string[]) =>
    Object.fromEntries(
      uses.flatMap((use) => [
        [`csi.storage.k8s.io/${use}-secret-name`, secret],
        [`csi.storage.k8s.io/${use}-secret-namespace`, namespace],
      ]),
    );
  const storageClass = (name: string, driver: string, parameters: Readonly<Record<string, string>>): Manifest => ({
    apiVersion: "storage.k8s.io/v1",
    kind: "StorageClass",
    metadata: { name },
    provisioner: driver,
    parameters: {
      clusterID: fsid,
      ...parameters,
      ...secrets(["provisioner", "controller-expand", "controller-publish", "node-stage"]),
    },
    reclaimPolicy: "Delete",
    allowVolumeExpansion: true,
  });
  const configMap = (name: string, data: Readonly<Record<string, string>>): Manifest => ({
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: { name, namespace },
    data,
  });
  // Port 3300 speaks only the second version of Ceph's protocol, which the kernel uses on request.
  const isSecond = monitors.some((address) => address.endsWith(":3300"));
  const classes: Manifest[] = [];
  if (rbdPool !== undefined) {
    const parameters = { pool: rbdPool, imageFeatures: "layering", "csi.storage.k8s.io/fstype": "ext4" };
    const mapOptions = isSecond ? { mapOptions: "krbd:ms_mode=prefer-crc" } : {};
    classes.push(storageClass("ceph-rbd", drivers.rbd, { ...parameters, ...mapOptions }));
  }
  if (fsName !== undefined) {
    const kernelMountOptions = isSecond ? { kernelMountOptions: "ms_mode=prefer-crc" } : {};
    classes.push(storageClass("cephfs", drivers.fs, { fsName, ...kernelMountOptions }));
  }
  const auth = ["cluster", "service", "client"].map((side) => `auth_${side}_required = cephx\n`).join("");
  return [
    ...classes,
    { apiVersion: "v1", kind: "Namespace", metadata: { name: namespace } },
    {
      apiVersion: "v1",
      kind: "Secret",
      metadata: { name: secret, namespace },
      // The driver for CephFS reads the last two, in earlier versions.
      stringData: { userID: user, userKey: key, adminID: user, adminKey: key },
    },
    configMap("ceph-csi-config", { "config.json": JSON.stringify([{ clusterID: fsid, monitors }]) }),
    configMap("ceph-config", { "ceph.conf": `[global]\n${auth}`, keyring: "" }),
  ];
}
