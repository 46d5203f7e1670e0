import { existsSync } from "node:fs";
import { mkdir, writeFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import { execa } from "execa";
import { parse } from "smol-toml";
import { describe, expect, test } from "vitest";
import { allComponents } from "../../../../src/core/components/all-components.ts";
import type { NodeSpec } from "../../../../src/core/components/component.ts";
import { containerd } from "../../../../src/core/components/containerd.ts";
import { aNode } from "../../../unit/core/components/support.ts";
import { temporaryNode } from "./support.ts";

/** The tree that `npm start` and `npm test` stage. Without it the tests are skipped. */
const staged = process.env.K8SD_STAGED;
const snap =
  staged === undefined
    ? resolve(import.meta.dirname, "../../../../../../dist/snap")
    : (JSON.parse(staged) as { snap: string }).snap;
const bin = join(snap, "bin");

/** Deprecated in the help of Kubernetes 1.36, without an alternative that keeps the user's own flags effective. */
const deprecatedButNeeded = [
  // Clients of Canonical Kubernetes read them in the argument file.
  "kubelet --cluster-dns",
  "kubelet --cluster-domain",
  "kube-scheduler --kubeconfig",
  "kube-scheduler --profiling",
];

/** Nodes that together have every argument. */
const nodes: readonly NodeSpec[] = [
  aNode({
    hostname: "machine",
    security: { ...aNode().security, profile: "cis" },
    kubelet: { ...aNode().kubelet, cloudProvider: "external" },
    machine: { ...aNode().machine, conntrackWritable: false },
  }),
  aNode({
    datastore: {
      engine: "etcd",
      endpoints: ["https://127.0.0.1:2379"],
      clientPort: 2379,
      peerPort: 2380,
      initialCluster: { state: "new", peers: {} },
    },
  }),
];

describe.skipIf(!existsSync(join(bin, "kube-apiserver")))("the Kubernetes programs", () => {
  const upstream = allComponents
    // Our own programs have no --help. Their tests start them with their arguments.
    .filter(({ name }) => !name.startsWith("k8s-"))
    .map((component) => ({ component, name: component.name }));

  test.each(upstream)("$name accepts all of its arguments", async ({ component, name }) => {
    const { stdout } = await execa(join(bin, name), ["--help"]);
    const lines = stdout.split("\n");
    const wanted = nodes
      .filter((node) => component.wanted(node))
      .flatMap((node) => Object.keys(component.render(node).service.args));
    for (const flag of new Set(wanted)) {
      const line = lines.find((text) => new RegExp(`^\\s*(-\\w, )?${flag}(\\s|=|$)`).test(text));
      expect(line, `${name} ${flag}`).toBeDefined();
      if (!deprecatedButNeeded.includes(`${name} ${flag}`)) expect(line).not.toContain("DEPRECATED");
    }
  });

  /** The configuration that containerd reads, and what it says of it. */
  async function dumpContainerdConfig(dropIn?: string) {
    await using node = await temporaryNode();
    const spec = node.spec();
    const [file] = containerd.render(spec).service.files;
    if (file === undefined) throw new Error("no configuration");
    await mkdir(spec.paths.containerd.confD, { recursive: true });
    await writeFile(file.path, file.content);
    if (dropIn !== undefined) await writeFile(join(spec.paths.containerd.confD, "99-other.toml"), dropIn);
    const { stdout, stderr } = await execa(join(bin, "containerd"), ["--config", file.path, "config", "dump"]);
    // k8sd writes a version that the containerd of earlier releases reads too.
    const warnings = stderr.split("\n").filter((line) => line !== "" && !line.includes("Configuration migrated from"));
    return { ours: parse(String(file.content)), theirs: parse(stdout), warnings };
  }

  test("containerd accepts all lines of its configuration", async () => {
    const { ours, theirs, warnings } = await dumpContainerdConfig();
    expect(warnings).toEqual([]);
    expect(theirs).toMatchObject({ plugins: ours.plugins });
  });

  test("containerd accepts files of other programs in its newest version", async () => {
    // As NVIDIA's GPU operator writes it.
    const runtime = '[plugins."io.containerd.cri.v1.runtime".containerd.runtimes.nvidia]';
    const { theirs, warnings } = await dumpContainerdConfig(`version = 4\n${runtime}\nruntime_type = "mine"\n`);
    expect(warnings).toEqual([]);
    const runtimes = { runc: {}, nvidia: { runtime_type: "mine" } };
    expect(theirs).toMatchObject({ plugins: { "io.containerd.cri.v1.runtime": { containerd: { runtimes } } } });
  });
});
