import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { type FeatureImage, featureImages, imageVersion } from "@k8sd/k8sd/core/components/feature-images.ts";
import { describe, expect, it } from "vitest";
import { imagePrograms } from "../../upstream/feature-images.ts";
import { fillTemplate, parseManifest, readManifest } from "../../upstream/manifest.ts";

const repository = join(import.meta.dirname, "../../..");
const file = join(repository, "packaging/upstream/components.yaml");

describe("packaging/upstream/components.yaml", () => {
  it("contains all upstream programs of a node", async () => {
    const { programs } = await readManifest(file);
    expect(programs.flatMap((program) => (program.optional ? [] : program.files))).toEqual(
      expect.arrayContaining([
        "kube-apiserver",
        "kube-controller-manager",
        "kube-scheduler",
        "kubelet",
        "kube-proxy",
        "kubectl",
        "containerd",
        "containerd-shim-runc-v2",
        "ctr",
        "runc",
        "etcd",
        "etcdctl",
        "etcdutl",
        "cni/bridge",
        "cni/host-local",
        "cni/portmap",
        "cni/loopback",
      ]),
    );
  });

  it("has valid templates", async () => {
    for (const { release } of (await readManifest(file)).programs) {
      if (release === undefined) continue;
      const values = { version: release.version, arch: "arm64", file: "tool" };
      for (const url of [release.url, release.checksum]) {
        expect(fillTemplate(url, values)).toMatch(/^https:\/\/[^{}]+$/);
      }
    }
  });

  it.each([
    ["packaging/upstream/modules/go", "k8s.io/kubernetes"],
    ["packaging/upstream/modules/go-1.36", "k8s.io/kubernetes"],
    ["packaging/upstream/modules/go-conformance", "k8s.io/kubernetes"],
    ["packaging/upstream/modules/go-gateway-conformance", "sigs.k8s.io/gateway-api/conformance"],
    ["packaging/upstream/modules/go-containerd", "github.com/containerd/containerd/v2"],
    ["packaging/upstream/modules/go-runc", "github.com/opencontainers/runc"],
    ["packaging/upstream/modules/go-cni", "github.com/containernetworking/plugins"],
    ["packaging/upstream/modules/go-etcd", "go.etcd.io/etcd/server/v3"],
  ])("has the same version as %s/go.mod", async (directory, module) => {
    const required = await readFile(join(repository, directory, "go.mod"), "utf8");
    const built = (await readManifest(file)).programs.filter((program) => program.go?.directory === directory);
    expect(built.length).toBeGreaterThan(0);
    for (const { go } of built) expect(required).toMatch(new RegExp(`\\s${module} v${go?.version}\\s`));
  });

  it.each([
    ["coredns", "github.com/coredns/coredns"],
    ["metrics-server", "sigs.k8s.io/metrics-server"],
    ["local-path-provisioner", "github.com/rancher/local-path-provisioner"],
    ["metallb", "go.universe.tf/metallb"],
    ["cert-manager", "github.com/cert-manager/cert-manager"],
    ["traefik", "github.com/traefik/traefik/v3"],
  ])("has the same version of %s as its go.mod", async (name, module) => {
    const { programs } = await readManifest(file);
    const { go } = programs.find((program) => program.name === name) ?? {};
    const required = await readFile(join(repository, go?.directory ?? "", "go.mod"), "utf8");
    expect(required).toMatch(new RegExp(`[\\t ]${module} v${go?.version}( // indirect)?\\n`));
  });

  it.each(["go-features", "go-metrics-server", "go-traefik"])(
    "lets %s use the compiled packages of Kubernetes",
    async (directory) => {
      const required = async (name: string) => {
        const [text = ""] = (
          await readFile(join(repository, "packaging/upstream/modules", name, "go.mod"), "utf8")
        ).split("exclude (");
        return new Map([...text.matchAll(/^\t(\S+) (v\S+)/gm)].map(([, module, version]) => [module, version]));
      };
      const kubernetes = await required("go");
      const shared = [...(await required(directory))].filter(([module]) => kubernetes.has(module));
      expect(shared.length).toBeGreaterThan(50);
      expect(shared).toEqual(shared.map(([module]) => [module, kubernetes.get(module)]));
    },
  );

  it("has the versions of the types that their go.mod pins", async () => {
    const { directory, modules } = (await readManifest(file)).typeDefinitions;
    const required = await readFile(join(repository, directory, "go.mod"), "utf8");
    for (const { module, version } of modules) expect(required).toContain(`\t${module} v${version}\n`);
  });

  it("has the versions of the images that features start", async () => {
    const { programs } = await readManifest(file);
    for (const name of Object.keys(featureImages) as FeatureImage[]) {
      const { entry } = imagePrograms[name];
      if (entry === undefined) continue;
      expect(programs.find((program) => program.name === entry)?.version, name).toBe(imageVersion(name));
    }
  });

  it("rejects unknown keys", async () => {
    const text = (await readFile(file, "utf8")).replace("    probe:", "    prove:");
    expect(() => parseManifest(text, file)).toThrow("cannot use programs.kubernetes: unknown key prove");
  });

  it.each([
    [
      "a source without a description",
      "sources: [release, go]",
      "sources: [release, debian]",
      "programs.kubernetes.debian",
    ],
    ["an unknown source", "sources: [release, go]", "sources: [luck]", "programs.kubernetes.sources"],
    [
      "a version that YAML reads as a number",
      "&kubernetesVersion 1",
      "&kubernetesVersion 1.36 #",
      "programs.kubernetes.version",
    ],
  ])("rejects %s", async (_what, from, to, at) => {
    const text = (await readFile(file, "utf8")).replace(from, to);
    expect(() => parseManifest(text, file)).toThrow(at);
  });
});
