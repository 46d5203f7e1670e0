import { CliError } from "../terminal/cli-error.ts";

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

export interface CephOptions extends CephPlaces {
  /** Of the driver. */
  readonly namespace: string;
}

/** An object for server-side apply. */
export interface KubeObject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly namespace?: string };
  readonly [field: string]: unknown;
}

type Sections = ReadonlyMap<string, ReadonlyMap<string, string>>;

/** Ceph reads `mon host`, `mon_host` and `mon-host` as the same key. */
function sectionsOf(text: string): Sections {
  const sections = new Map<string, Map<string, string>>();
  let current = new Map<string, string>();
  for (const line of text.replace(/^\uFEFF/, "").split(/\r?\n/)) {
    const [, section] = /^\s*\[([^\]]+)\]\s*$/.exec(line) ?? [];
    if (section !== undefined) {
      current = new Map();
      sections.set(section.trim(), current);
    }
    const [, name, value] = /^\s*([^#;=[]+?)\s*=\s*(.*?)\s*$/.exec(line) ?? [];
    if (name !== undefined && value !== undefined) {
      current.set(name.replace(/[\s-]+/g, "_"), value.replace(/\s+[#;].*$/, "").replace(/^"(.*)"$/, "$1"));
    }
  }
  return sections;
}

/** @throws CliError that names the file and what is missing in it */
export function readCeph(conf: { path: string; text: string }, keyring: { path: string; text: string }): Ceph {
  const invalid = (path: string, reason: string) => new CliError(`Error: Cannot use ${path}: ${reason}.\n`);
  const global = sectionsOf(conf.text).get("global") ?? new Map<string, string>();
  const fsid = global.get("fsid") ?? "";
  if (!/^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/i.test(fsid)) throw invalid(conf.path, "[global] has no fsid");
  const monitors = monitorsOf(global.get("mon_host") ?? "");
  if (monitors.length === 0) throw invalid(conf.path, "[global] has no mon_host");
  const users = [...sectionsOf(keyring.text)].filter(([name]) => name.startsWith("client."));
  const [name, values] = users.find(([each]) => each === "client.admin") ?? users[0] ?? [];
  if (name === undefined) throw invalid(keyring.path, "it has no section [client.NAME]");
  const key = values?.get("key") ?? "";
  if (!/^[\w+/]{38,}={0,2}$/.test(key)) throw invalid(keyring.path, `[${name}] has no valid key`);
  return { fsid, monitors, user: name.slice("client.".length), key };
}

const v1Port = 6789;

/** Reads `10.0.0.1,10.0.0.2:6789` and `[v2:10.0.0.1:3300/0,v1:10.0.0.1:6789/0]`; of one monitor, the first version. */
function monitorsOf(text: string): readonly string[] {
  const versions = [...text.matchAll(/(v[12]):(\[[\da-f:]+\]|[^\s,;:[\]]+):(\d+)/gi)];
  if (versions.length > 0) {
    const byHost = new Map<string, string>();
    for (const [, version, host = "", port] of versions) {
      if (version === "v1" || !byHost.has(host)) byHost.set(host, `${host}:${port}`);
    }
    return [...byHost.values()];
  }
  const hosts = text.split(/[\s,;]+/).filter((host) => host !== "");
  return hosts.map((host) => {
    if (/^[^:]+:\d+$|\]:\d+$/.test(host)) return host;
    return host.includes(":") && !host.startsWith("[") ? `[${host}]:${v1Port}` : `${host}:${v1Port}`;
  });
}

/**
 * A StorageClass for each CSI driver of Ceph, and what the drivers need to know of the cluster. The classes come first: their
 * parameters cannot change, so Kubernetes refuses another cluster while the drivers still know the present one.
 */
export function cephObjects({ fsid, monitors, user, key }: Ceph, options: CephOptions): readonly KubeObject[] {
  const { namespace, rbdPool, fsName } = options;
  const secret = "ceph-csi-secret";
  const secrets = (uses: readonly string[]) =>
    Object.fromEntries(
      uses.flatMap((use) => [
        [`csi.storage.k8s.io/${use}-secret-name`, secret],
        [`csi.storage.k8s.io/${use}-secret-namespace`, namespace],
      ]),
    );
  const storageClass = (name: string, driver: string, parameters: object): KubeObject => ({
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
  const configMap = (name: string, data: Readonly<Record<string, string>>): KubeObject => ({
    ...{ apiVersion: "v1", kind: "ConfigMap", metadata: { name, namespace }, data },
  });
  // Port 3300 speaks only the second version of Ceph's protocol, which the kernel uses on request.
  const isSecond = monitors.some((address) => address.endsWith(":3300"));
  const classes: KubeObject[] = [];
  if (rbdPool !== undefined) {
    const parameters = { pool: rbdPool, imageFeatures: "layering", "csi.storage.k8s.io/fstype": "ext4" };
    const mapOptions = isSecond ? { mapOptions: "krbd:ms_mode=prefer-crc" } : {};
    classes.push(storageClass("ceph-rbd", "rbd.csi.ceph.com", { ...parameters, ...mapOptions }));
  }
  if (fsName !== undefined) {
    const kernelMountOptions = isSecond ? { kernelMountOptions: "ms_mode=prefer-crc" } : {};
    classes.push(storageClass("cephfs", "cephfs.csi.ceph.com", { fsName, ...kernelMountOptions }));
  }
  const auth = ["cluster", "service", "client"].map((side) => `auth_${side}_required = cephx\n`).join("");
  return [
    ...classes,
    { apiVersion: "v1", kind: "Namespace", metadata: { name: namespace } },
    {
      ...{ apiVersion: "v1", kind: "Secret", metadata: { name: secret, namespace } },
      // The driver for CephFS reads the last two, in earlier versions.
      stringData: { userID: user, userKey: key, adminID: user, adminKey: key },
    },
    configMap("ceph-csi-config", { "config.json": JSON.stringify([{ clusterID: fsid, monitors }]) }),
    configMap("ceph-config", { "ceph.conf": `[global]\n${auth}`, keyring: "" }),
  ];
}
