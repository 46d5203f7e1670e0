import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { webImage } from "../../../packaging/upstream/images/names.ts";
import { becomesReady, bootstrap, k8s, kubectl } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Host } from "../../hosts/types.ts";
import { createNode } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const data = "/var/snap/k8s/common/var/lib";
const disks = [`${data}/etcd`, `${data}/k8s-datastore`, "/var/lib/containerd", "/var/lib/kubelet", "/run/containerd"];

/** Exports of images for several platforms have only the content of the machine's own. Added later, and compressed. */
const partialArchive = `
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
const images = "/var/snap/k8s/common/images";
execFileSync("sh", ["-ec", "mkdir /srv/partial; tar xf " + images + "/web.tar -C /srv/partial"]);
const [own] = JSON.parse(readFileSync("/srv/partial/index.json")).manifests;
const { annotations, ...manifest } = own;
const architecture = process.arch === "x64" ? "amd64" : "arm64";
const foreign = { ...manifest, digest: "sha256:" + "1".repeat(64), platform: { os: "linux", architecture: "s390x" } };
const manifests = [foreign, { ...manifest, platform: { os: "linux", architecture } }];
const mediaType = "application/vnd.oci.image.index.v1+json";
const blob = JSON.stringify({ schemaVersion: 2, mediaType, manifests });
const hash = createHash("sha256").update(blob).digest("hex");
writeFileSync("/srv/partial/blobs/sha256/" + hash, blob);
const name = { "io.containerd.image.name": "example.org/partial:1", "org.opencontainers.image.ref.name": "1" };
const index = { mediaType, digest: "sha256:" + hash, size: blob.length, annotations: name };
writeFileSync("/srv/partial/index.json", JSON.stringify({ schemaVersion: 2, manifests: [index] }));
execFileSync("sh", ["-ec", "rm -f /srv/partial/manifest.json; cd /srv/partial; tar czf " + images + "/partial.tar.gz *"]);
`;

describe.skipIf(reason !== undefined)("a machine with a disk for each directory", () => {
  let host: Host;
  beforeAll(async () => {
    host = await createNode({ staged: await stagedForTests() });
    for (const disk of disks) {
      const source = `/srv/disks${disk}`;
      await host.run("mkdir", "-p", `${source}/lost+found`, disk);
      await host.run("mount", "--bind", source, disk);
    }
  });
  afterAll(() => host?.[Symbol.asyncDispose]());

  /** The content of each disk that is still mounted. */
  const contents = async (): Promise<Record<string, string[]>> => {
    const found = disks.map(async (disk) => {
      await host.run("mountpoint", disk);
      return [disk, (await host.run("ls", "-A", disk)).stdout.trim().split("\n")];
    });
    return Object.fromEntries(await Promise.all(found));
  };
  const onlyNew = Object.fromEntries(disks.map((disk) => [disk, ["lost+found"]]));

  const leave = async (): Promise<void> => {
    const left = await k8s(host, ["leave", "--force"]);
    expect(left).toMatchObject({ exitCode: 0, stdout: expect.stringContaining("is cleaned up.") });
    expect(await contents()).toEqual(onlyNew);
  };

  test("is bootstrapped, moves its data to etcd and back, and leaves the disks empty", async () => {
    await bootstrap(host);
    await becomesReady(host, "180s");
    for (const engine of ["etcd", "sqlite"]) {
      const moved = await k8s(host, ["datastore", "migrate", "--to", engine]);
      expect(moved, moved.stderr).toMatchObject({ exitCode: 0 });
    }
    await leave();
  });

  test("gets back an image without a registry when somebody removes it", async () => {
    await bootstrap(host, "datastore-type: etcd\ncluster-config: {network: {enabled: true}}\n");
    await becomesReady(host, "180s");
    const ctr = (...argv: string[]) =>
      host.run("/snap/k8s/current/bin/ctr", "-a", "/run/containerd/containerd.sock", "-n", "k8s.io", "image", ...argv);
    expect((await ctr("ls", `name==${webImage}`)).stdout).toContain("io.cri-containerd.pinned=pinned");
    await ctr("rm", webImage);
    await kubectl(host, "run", "web", `--image=${webImage}`, "--image-pull-policy=IfNotPresent");
    await kubectl(host, "wait", "--for=condition=Ready", "pod/web", "--timeout=180s");

    await host.writeFile("/srv/partial.mjs", partialArchive);
    await host.run("/snap/k8s/current/bin/node", "/srv/partial.mjs");
    await kubectl(host, "run", "partial", "--image=example.org/partial:1", "--image-pull-policy=IfNotPresent");
    await kubectl(host, "wait", "--for=condition=Ready", "pod/partial", "--timeout=300s");
    await leave();
  });

  test("is told which directories still have files of others", async () => {
    await host.writeFile(`${data}/etcd/theirs`, "");
    await bootstrap(host);
    const { stdout } = await k8s(host, ["leave", "--force"]);
    expect(stdout).toContain(
      `These directories still have files, which k8sd did not create or cannot delete: ${data}/etcd.`,
    );
    expect(await contents()).toEqual({ ...onlyNew, [`${data}/etcd`]: ["lost+found", "theirs"] });
  });
});
