import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { withEngine, withExternalEtcd } from "@k8sd/k8sd/subsystems/datastore/migrate/engines.ts";
import { type MovableEngine, planMigrate } from "@k8sd/k8sd/subsystems/datastore/migrate/plan.ts";
import { expect } from "vitest";
import { stringify } from "yaml";
import { makeTestPki } from "../../../../packages/datastore/test/support/certificates.ts";
import { aBootstrapInput } from "../../../../packages/k8sd/test/support/bootstrap-input.ts";
import { becomesReady } from "../../../expect-node.ts";
import type { Host } from "../../../hosts/types.ts";
import { callDaemon } from "../../../node.ts";
import { contentHash, type Engine, isOn, report } from "./engines.ts";

const bin = "/snap/k8s/current/bin";
const url = "https://127.0.0.1:12379";
const peerUrl = "http://127.0.0.1:12380";
const unit = "/etc/systemd/system/external-etcd.service";
const prefixes = ["/registry/", "compact_rev_key", "k8sd/"];
/** Difference between the revisions of two recreated etcds, so that a cluster with a high revision can use the next one. */
const bump = 10_000_000_000;

/** An etcd on the host that k8sd does not manage, and that also contains other keys. */
export interface ExternalEtcd {
  /** Configuration for this etcd, as for a bootstrap. */
  config(more?: object): string;
  etcdctl(...argv: string[]): Promise<string>;
  /** Replaces the etcd by a new one with only the other keys. @param low true for the revision of a new etcd */
  recreate(how?: { readonly low: boolean }): Promise<void>;
  /** Returns the number of keys that belong to a cluster. */
  clusterKeys(): Promise<number>;
  expectOtherKeysUnchanged(): Promise<void>;
  contentHash(): Promise<string>;
}

export async function startExternalEtcd(host: Host): Promise<ExternalEtcd> {
  const folder = await mkdtemp(join(tmpdir(), "k8sd-external-"));
  const { files, clientFiles } = makeTestPki(folder, ["root"]);
  const sources = {
    "ca.crt": files.ca,
    "server.crt": files.cert,
    "server.key": files.key,
    "client.crt": clientFiles.cert,
    "client.key": clientFiles.key,
    "root.crt": join(folder, "root.crt"),
    "root.key": join(folder, "root.key"),
  };
  const pems: Record<string, string> = {};
  for (const [name, path] of Object.entries(sources)) {
    pems[name] = await readFile(path, "utf8");
    await host.writeFile(`/external-etcd/${name}`, pems[name]);
  }
  await rm(folder, { recursive: true });
  const args = [
    "--data-dir /external-etcd/data --log-level error --unsafe-no-fsync",
    "--cert-file /external-etcd/server.crt --key-file /external-etcd/server.key --trusted-ca-file /external-etcd/ca.crt --client-cert-auth",
    `--listen-client-urls ${url} --advertise-client-urls ${url}`,
    `--listen-peer-urls ${peerUrl} --initial-advertise-peer-urls ${peerUrl} --initial-cluster default=${peerUrl}`,
  ].join(" ");
  const service = `[Service]\nType=notify\nExecStart=${bin}/etcd ${args}\n[Install]\nWantedBy=multi-user.target\n`;
  await host.writeFile(unit, service);
  await host.run("systemctl", "daemon-reload");
  const etcdctl = async (...argv: string[]): Promise<string> => {
    const tls = [
      "--cacert",
      "/external-etcd/ca.crt",
      "--cert",
      "/external-etcd/root.crt",
      "--key",
      "/external-etcd/root.key",
    ];
    return (await host.run(`${bin}/etcdctl`, "--endpoints", url, ...tls, ...argv)).stdout;
  };
  let made = 0;

  async function recreate({ low } = { low: false }): Promise<void> {
    await host.run("systemctl", "stop", "external-etcd");
    await host.run("rm", "-rf", "/external-etcd/data");
    if (!low) {
      made += 1;
      const restore = `${bin}/etcdutl snapshot restore /external-etcd/empty.db --skip-hash-check --data-dir /external-etcd/data`;
      const cluster = `--initial-cluster default=${peerUrl} --initial-advertise-peer-urls ${peerUrl}`;
      const revision = `--bump-revision ${made * bump} --mark-compacted`;
      await host.run("sh", "-c", `${restore} ${cluster} ${revision}`);
    }
    await host.run("systemctl", "enable", "--now", "external-etcd");
    await etcdctl("put", "/others/key", "unchanged");
    await etcdctl("put", "zz", "unchanged");
  }

  const count = async (prefix: string): Promise<number> => {
    const output = await etcdctl("get", prefix, "--prefix", "--count-only", "--write-out=fields");
    return Number(/"Count" : (\d+)/.exec(output)?.[1]);
  };

  await host.run("systemctl", "enable", "--now", "external-etcd");
  await host.run("systemctl", "stop", "external-etcd");
  await host.run("cp", "/external-etcd/data/member/snap/db", "/external-etcd/empty.db");
  await recreate();
  return {
    config: (more = {}) =>
      stringify({
        "datastore-type": "external",
        "datastore-servers": [url],
        "datastore-ca-crt": pems["ca.crt"],
        "datastore-client-crt": pems["client.crt"],
        "datastore-client-key": pems["client.key"],
        ...more,
      }),
    etcdctl,
    recreate,
    async clusterKeys() {
      let sum = 0;
      for (const prefix of prefixes) sum += await count(prefix);
      return sum;
    },
    async expectOtherKeysUnchanged() {
      expect(await etcdctl("get", "/others/", "--prefix")).toBe("/others/key\nunchanged\n");
      expect(await etcdctl("get", "zz")).toBe("zz\nunchanged\n");
    },
    async contentHash() {
      await host.writeFile(
        "/var/tmp/hash.sh",
        `${bin}/etcdctl --endpoints ${url} --cacert /external-etcd/ca.crt --cert /external-etcd/root.crt --key /external-etcd/root.key get --prefix /registry/test/ | sha256sum`,
      );
      return (await host.run("sh", "/var/tmp/hash.sh")).stdout.trim();
    },
  };
}

export type Place = MovableEngine | "external-etcd";

/** Value for `--to`. */
export const engineOf = (place: Place): Engine => (place === "sqlite" || place === "etcd" ? place : "external");

/** The datastore that the node uses. */
export async function placeOf(host: Host): Promise<Place> {
  const { engine, endpoints } = await report(host);
  if (engine !== "external") return engine as Place;
  return endpoints.includes(url) ? "external-etcd" : "postgres";
}

/** The plan of a migration between these datastores. */
export function migrationBetween(from: Place, to: Place, kubernetes = false) {
  const start = aBootstrapInput({ kubernetes });
  const at = (place: Place) =>
    place === "external-etcd" ? withExternalEtcd({ servers: [url], access: {} }, start) : withEngine(start, place);
  const ports = { source: 0, target: 0 };
  return planMigrate({ nodeId: "", clusterId: "", before: at(from), after: at(to), ports }, {}, "generated");
}

/** Checks that the node uses this datastore, and that the other engines are cleaned up. */
export async function isAt(host: Host, place: Place, etcd: ExternalEtcd): Promise<void> {
  if (place !== "external-etcd") {
    await isOn(host, engineOf(place));
    return;
  }
  await becomesReady(host);
  const { problem, ...status } = await report(host);
  expect([problem, status.engine]).toEqual([undefined, "external"]);
  const { metadata } = await callDaemon(host, "GET", "/1.0/k8sd/cluster/config");
  expect(metadata).toMatchObject({ datastore: { type: "external", servers: [url] } });
  for (const each of ["k8s-k8s-datastore", "k8s-k8s-datastore-new", "k8s-etcd"]) {
    const { stdout } = await host.tryRun(["systemctl", "is-active", each]);
    expect([each, stdout.trim()]).toEqual([each, "inactive"]);
  }
  for (const each of ["k8s-datastore", "etcd/data"]) {
    const { stdout } = await host.tryRun(["ls", "-A", `/var/snap/k8s/common/var/lib/${each}`]);
    expect([each, stdout.trim()]).toEqual([each, ""]);
  }
  const { exitCode } = await host.tryRun(["test", "-e", "/var/snap/k8s/common/var/lib/k8sd/state/datastore-url"]);
  expect(exitCode).toBe(1);
  expect(await etcd.etcdctl("get", "k8sd/moving-in")).toBe("");
}

export const hashAt = (host: Host, place: Place, etcd: ExternalEtcd): Promise<string> =>
  place === "external-etcd" ? etcd.contentHash() : contentHash(host);
