import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { makeTestPki } from "../../../../packages/datastore/test/support/certificates.ts";
import type { Host } from "../../../hosts/types.ts";

/** Two URLs of the same member. */
export const externalUrls = ["https://127.0.0.1:12379", "https://127.0.0.1:12381"] as const;

const [url] = externalUrls;
const etcdctl = `/snap/k8s/current/bin/etcdctl --endpoints ${url} --cacert /external-etcd/ca.crt`;
/** Command with a client certificate for this etcd. */
export const externalEtcdctl = `${etcdctl} --cert /external-etcd/client.crt --key /external-etcd/client.key`.split(" ");

const urls = externalUrls.join(",");
const peer = "http://127.0.0.1:12380";
const start = [
  "/snap/k8s/current/bin/etcd --data-dir /external-etcd/data --log-level error",
  "--cert-file /external-etcd/server.crt --key-file /external-etcd/server.key --trusted-ca-file /external-etcd/ca.crt --client-cert-auth",
  `--listen-client-urls ${urls} --advertise-client-urls ${urls}`,
  `--listen-peer-urls ${peer} --initial-advertise-peer-urls ${peer} --initial-cluster default=${peer}`,
].join(" ");

const unit = `[Service]
Type=notify
ExecStart=${start}

[Install]
WantedBy=multi-user.target
`;

/** Starts an etcd on the host that k8sd does not manage, with its own certificates. */
export async function startExternalEtcd(host: Host): Promise<EtcdCertificates> {
  const certificates = await renewExternalCertificates(host);
  await host.writeFile("/etc/systemd/system/external-etcd.service", unit);
  await host.run("systemctl", "daemon-reload");
  await host.run("systemctl", "enable", "--now", "external-etcd");
  return certificates;
}

/** Certificates for a client, as PEM. */
export interface EtcdCertificates {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

/** Replaces all certificates of this etcd, including its CA. They take effect after a restart. */
export async function renewExternalCertificates(host: Host): Promise<EtcdCertificates> {
  const folder = await mkdtemp(join(tmpdir(), "k8sd-external-"));
  const { files, clientFiles } = makeTestPki(folder);
  const read = (path: string) => readFile(path, "utf8");
  const given = { ca: await read(files.ca), cert: await read(clientFiles.cert), key: await read(clientFiles.key) };
  const server = { "server.crt": await read(files.cert), "server.key": await read(files.key) };
  await rm(folder, { recursive: true });
  const all = { ...server, "ca.crt": given.ca, "client.crt": given.cert, "client.key": given.key };
  for (const [name, content] of Object.entries(all)) await host.writeFile(`/external-etcd/${name}`, content);
  return given;
}

/** Bootstrap configuration for this etcd. */
export function externalEtcdConfig({ ca, cert, key }: EtcdCertificates): object {
  return {
    "datastore-type": "external",
    "datastore-servers": [url],
    "datastore-ca-crt": ca,
    "datastore-client-crt": cert,
    "datastore-client-key": key,
  };
}
