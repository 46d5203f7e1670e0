import { execFile } from "node:child_process";
import { mkdir, readFile, rename, writeFile } from "node:fs/promises";
import { hostname } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import Database from "better-sqlite3";
import { stringify } from "yaml";
import { type Release, releasedFile } from "../../../../../test/released/known.ts";
import type { Paths } from "../../../src/core/host/paths.ts";
import { freePort } from "../subsystems/membership/join/nodes.ts";

/**
 * Unpacks the disk of a released control plane below the root of a test's node, and replaces its directories, ports and
 * hostname by those of the test.
 */
export async function unpackControlPlane(release: Release, paths: Paths, address: string): Promise<void> {
  const { root, snap, snapCommon } = paths;
  await promisify(execFile)("tar", ["-xzf", releasedFile(release, "control-plane-loopback.tar.gz"), "-C", root]);
  await rename(join(root, "var/snap/k8s/common"), snapCommon);
  const port = String(await freePort());

  const argsFile = join(paths.args, "k8s-datastore");
  const args = (await readFile(argsFile, "utf8"))
    .replaceAll("/var/snap/k8s/common", snapCommon)
    .replaceAll("/etc/kubernetes", paths.kubernetes)
    .replaceAll("2379", port);
  await writeFile(argsFile, args);

  const db = new Database(paths.nodeDb);
  const replaced = "replace(replace(replace(view, '127.0.0.1:6400', ?), '2379', ?), '\"hostname\":\"n1\"', ?)";
  db.prepare(`UPDATE node SET view = ${replaced}`).run(address, port, `"hostname":${JSON.stringify(hostname())}`);
  db.prepare("UPDATE operation SET result = replace(result, '127.0.0.1:6400', ?)").run(address);
  db.close();

  // Replaces its systemd unit.
  const service = {
    override: "replace",
    startup: "enabled",
    command: `${paths.runService} k8s-datastore ${paths.bin}/k8s-datastore`,
    environment: { SNAP: snap, SNAP_COMMON: snapCommon },
  };
  await mkdir(paths.supervisor.layers);
  await writeFile(join(paths.supervisor.layers, "001-k8s.yaml"), stringify({ services: { "k8s-datastore": service } }));
}
