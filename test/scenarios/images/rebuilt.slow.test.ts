import { createHash } from "node:crypto";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { ownArchitecture } from "@k8sd/k8sd/subsystems/images/architectures.ts";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { type ImageOptions, makeImage } from "../../../packaging/upstream/images/oci.ts";
import { becomesReady, bootstrap, k8s, statusText } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Network } from "../../hosts/network.ts";
import type { Host } from "../../hosts/types.ts";
import { createNode, createNodeNetwork } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { joins, joinToken } from "../membership/join/nodes.ts";
import { ctr, imageOf } from "./archives.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const name = imageOf("dev");
const soon = { timeout: 120_000, interval: 2_000 };

describe.skipIf(reason !== undefined)("an image that is rebuilt under one tag", () => {
  let network: Network;
  let founder: Host;
  let worker: Host;
  beforeAll(async () => {
    const staged = await stagedForTests();
    network = await createNodeNetwork(staged);
    const node = (host: string) => createNode({ staged, network, name: host });
    [founder, worker] = await Promise.all([node("n1"), node("w1")]);
    await bootstrap(founder);
    await becomesReady(founder);
  });
  afterAll(async () => {
    for (const host of [worker, founder]) await host?.[Symbol.asyncDispose]();
    await network?.[Symbol.asyncDispose]();
  });

  /** Writes /root/shop.tar. @returns the image's digest */
  async function build(version: string, more: Partial<ImageOptions> = {}): Promise<string> {
    const image = makeImage({ name, architecture: ownArchitecture, files: [], entrypoint: [version], ...more });
    await writeFile(join(founder.root, "root/shop.tar"), image.archive);
    return image.digest;
  }
  const imports = () => founder.run("k8s", "images", "import", "/root/shop.tar");
  const tagOn = async (host: Host) => (await host.run(...ctr, "list", `name==${name}`)).stdout;
  const buildWithDb = () => build("with-db", { alsoNamed: [imageOf("db")] });

  test("is the latest import on every node, also after a rollback and on a node that joins later", async () => {
    await buildWithDb();
    await imports();
    let latest = "";
    for (const version of ["1", "2", "3", "2"]) {
      latest = await build(version);
      await imports();
      expect(await tagOn(founder), version).toContain(latest);
    }
    const list = async () => (await founder.run("k8s", "images", "list")).stdout;
    await expect.poll(async () => (await list()).match(/shop\.tar .* \d{4}-\d\d-\d\dT/g)).toHaveLength(2);
    expect(await list()).toContain(`${name} (replaced)`);
    await joins(worker, "w1", await joinToken(founder, "w1", "--worker"));
    const settled = async () => (await founder.run("k8s", "images", "list")).stdout.match(/2 imported/g)?.length;
    await expect.poll(settled, soon).toBe(2);
    expect(await tagOn(worker)).toContain(latest);
  });

  test("comes from a pipe, and leaves one archive when it replaces all others", async () => {
    const digest = await buildWithDb();
    await founder.run("sh", "-c", "cat /root/shop.tar | k8s images import -");
    for (const host of [founder, worker]) {
      expect(await tagOn(host)).toMatch(new RegExp(`${digest}.*pinned`));
      const files = async () => (await host.run("ls", "-A", "/var/snap/k8s/common/images/shared")).stdout;
      await expect.poll(files, soon).toMatch(/^\w+\.tar\s*$/);
    }
    await founder.run("k8s", "images", "remove", "stdin");
  });

  test("may be an export that lists platforms which it does not contain", async () => {
    await build("partial");
    await founder.run("sh", "-c", "mkdir /root/layout && tar -C /root/layout -xf /root/shop.tar");
    const index = JSON.parse((await founder.run("cat", "/root/layout/index.json")).stdout);
    const [{ annotations, ...own }] = index.manifests;
    const absent = { ...own, digest: `sha256:${"ab".repeat(32)}`, platform: { os: "linux", architecture: "s390x" } };
    const list = JSON.stringify({ ...index, manifests: [absent, own] });
    const hash = createHash("sha256").update(list).digest("hex");
    const manifests = [{ mediaType: index.mediaType, digest: `sha256:${hash}`, size: list.length, annotations }];
    await founder.writeFile(`/root/layout/blobs/sha256/${hash}`, list);
    await founder.writeFile("/root/layout/index.json", JSON.stringify({ ...index, manifests }));
    await founder.run("sh", "-c", "tar -C /root/layout -cz . | k8s images import -");
    expect(await tagOn(worker)).toContain(hash);
  });

  test("is refused for another architecture, and so is an empty pipe", async () => {
    await build("1", { architecture: "riscv64" });
    const other = await founder.tryRun(["sh", "-c", "cat /root/shop.tar | k8s images import /dev/stdin"]);
    expect(other.stderr).toContain(`stdin: its images are for the architecture riscv64, not ${ownArchitecture}`);
    expect((await k8s(founder, ["images", "import", "-"], { stdin: "" })).stderr).toContain("stdin: it is empty");
  });

  test("is named in the status when a node's own directory has it for another architecture or in another format", async () => {
    const folder = "/var/snap/k8s/common/images";
    await build("1", { architecture: "riscv64" });
    await founder.run("k8s", "status", "--wait-ready");
    expect(await statusText(founder)).not.toMatch(/is not (read|imported)|no effect/);
    for (const file of ["shop.tar", "shop.tar.xz"]) await founder.run("cp", "/root/shop.tar", `${folder}/${file}`);
    await expect
      .poll(() => statusText(founder), soon)
      .toContain("shop.tar: its images are for the architecture riscv64");
    await expect.poll(() => statusText(founder), soon).toContain("shop.tar.xz is not imported");
  });
});
