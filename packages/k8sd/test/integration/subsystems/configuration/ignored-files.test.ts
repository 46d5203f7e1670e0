import { mkdir, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { expect, test } from "vitest";
import { findIgnoredFiles } from "../../../../src/subsystems/configuration/ignored-files.ts";
import { temporaryNode } from "../../core/components/support.ts";

async function put(path: string, content = ""): Promise<void> {
  await mkdir(dirname(path), { recursive: true });
  await writeFile(path, content);
}

test("names the files that have no effect where they are, and no others", async () => {
  await using node = await temporaryNode();
  const { paths } = node.spec();
  const { args, images, sharedImages, containerd } = paths;
  const kubelet = `--config="${paths.kubeletConfig}"\n`;
  await put(join(args, "kubelet"), kubelet);
  const used = [
    ...["containerd-env", "snap-env", "k8sd", "kubelet.bak", "audit.yaml", "conf.d/a.yaml"].map((name) =>
      join(args, name),
    ),
    ...["a.tar", "b.tar.zst", "SHA256SUMS", ".c.tar.part", `shared/${"ab".repeat(32)}.tar`].map((name) =>
      join(images, name),
    ),
    ...["a.toml", "b.toml.disabled"].map((name) => join(containerd.confD, name)),
    ...["ca.crt", "docker.io/hosts.toml", "docker.io/ca.crt"].map((name) => join(containerd.hostsD, name)),
  ];
  for (const path of used) await put(path);
  expect(await findIgnoredFiles(paths)).toEqual([]);

  const ignored = [
    join(args, "containerd.env"),
    join(images, "a.tar.xz"),
    join(sharedImages, "a.tar"),
    join(containerd.confD, "nvidia.conf"),
    join(containerd.hostsD, "quay.io.toml"),
    join(containerd.hostsD, "ghcr.io/host.toml"),
  ];
  const [registry, pods] = [join(containerd.configDir, "certs.d/docker.io"), join(paths.kubernetes, "manifests")];
  for (const path of [...ignored, join(registry, "hosts.toml"), join(pods, "kube-vip.yaml")]) await put(path);
  const naming = (all: readonly string[]) => all.map((path) => expect.stringContaining(`${path} `));
  expect(await findIgnoredFiles(paths)).toEqual(naming([...ignored, registry, pods]));

  await put(join(args, "kubelet"), `${kubelet}--pod-manifest-path=${pods}\n`);
  await put(join(containerd.confD, "a.toml"), `config_path = "${dirname(registry)}"`);
  expect(await findIgnoredFiles(paths)).toEqual(naming(ignored));
});
