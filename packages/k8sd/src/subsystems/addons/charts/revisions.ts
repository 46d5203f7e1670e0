import { promisify } from "node:util";
import { gunzip, gzip } from "node:zlib";
import type { KubeClient } from "../../../core/kube/kube-client.ts";
import { secrets } from "../../../core/kube/resources.ts";
import { addonLabel } from "../objects/ownership.ts";

export interface ReleaseRef {
  readonly name: string;
  readonly namespace: string;
}

/** A revision of a release, as the labels of Helm's Secret describe it. */
export interface Revision {
  readonly version: number;
  /** "deployed", "failed", "superseded", "pending-upgrade", "uninstalling"… */
  readonly status: string;
  readonly addon: string | undefined;
  /** Identifies the chart and the values that k8sd gave to Helm. */
  readonly digest: string | undefined;
  readonly createdAt: number;
}

export const digestLabel = "k8sd.io/digest";

/** The parts of Helm's record that k8sd reads or changes. */
interface ReleaseRecord {
  readonly info: { readonly status: string; readonly description: string };
  readonly manifest?: string;
}

export type Revisions = ReturnType<typeof createRevisions>;

/** Reads and changes Helm's records of a release. Helm has no command that ends a pending revision or spares an object. */
export function createRevisions(kube: KubeClient, { name, namespace }: ReleaseRef, signal: AbortSignal) {
  const refOf = ({ version }: Revision) => ({ namespace, name: `sh.helm.release.v1.${name}.v${version}` });

  async function read(revision: Revision) {
    const { data, metadata } = await kube.get(secrets, refOf(revision), { signal });
    const packed = Buffer.from(Buffer.from(data?.release ?? "", "base64").toString(), "base64");
    const record = JSON.parse((await promisify(gunzip)(packed)).toString()) as ReleaseRecord;
    return { record, resourceVersion: metadata?.resourceVersion };
  }

  async function change(revision: Revision, next: (record: ReleaseRecord) => ReleaseRecord): Promise<void> {
    const { record, resourceVersion } = await read(revision);
    const changed = next(record);
    const packed = (await promisify(gzip)(JSON.stringify(changed), { level: 9 })).toString("base64");
    const metadata = { resourceVersion, labels: { status: changed.info.status } };
    const patch = { metadata, data: { release: Buffer.from(packed).toString("base64") } };
    await kube.patch(secrets, refOf(revision), patch, { signal });
  }

  return {
    /** The earliest first. */
    async list(): Promise<readonly Revision[]> {
      const labelSelector = `owner=helm,name=${name}`;
      const { items } = await kube.list(secrets, { namespace, labelSelector, onlyMetadata: true, signal });
      const revisions = items.map(({ metadata: { labels = {}, creationTimestamp = "" } = {} }) => ({
        version: Number(labels.version),
        status: labels.status ?? "",
        addon: labels[addonLabel],
        digest: labels[digestLabel],
        createdAt: Date.parse(creationTimestamp),
      }));
      return revisions.toSorted((a, b) => a.version - b.version);
    },
    manifest: async (revision: Revision): Promise<string> => (await read(revision)).record.manifest ?? "",
    setManifest: (revision: Revision, manifest: string) => change(revision, (record) => ({ ...record, manifest })),
    markFailed: (revision: Revision) =>
      change(revision, (record) => ({
        ...record,
        info: { ...record.info, status: "failed", description: `Interrupted while ${record.info.status}` },
      })),
  };
}
