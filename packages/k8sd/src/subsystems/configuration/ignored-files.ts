import { basename, dirname, join } from "node:path";
import { nearest } from "@k8sd/api-types";
import { namesIn, readTextOrEmpty } from "@k8sd/lib/read-file.ts";
import { allComponents } from "../../core/components/all-components.ts";
import type { Paths } from "../../core/host/paths.ts";
import { archiveName } from "../images/import-images.ts";
import { sharedFileName } from "../images/plan.ts";

/** Hidden files, documents, checksums, backups, unfinished copies, and files that were renamed to switch them off. */
const setAside =
  /^\.|^readme|^lost\+found$|sums$|~$|\.(bak|backup|old|orig|off|disabled|save|example|new|tmp|part|md|txt|sha\d+\w*|sig|dpkg-\w+|rpm\w+)$/i;

const argumentFiles = ["k8sd", ...allComponents.map(({ name }) => name)].flatMap((name) => [name, `${name}-env`]);

/** Returns a sentence part for each file that somebody put where it has no effect. */
export async function findIgnoredFiles(paths: Paths): Promise<readonly string[]> {
  const finders = [amongArguments, amongImages, amongContainerdFiles, amongRegistries, staticPods];
  return (await Promise.all(finders.map((find) => find(paths)))).flat();
}

async function filesIn(directory: string): Promise<readonly string[]> {
  // It may be a file, which the caller cannot tell by its name.
  const names = await namesIn(directory).catch(() => []);
  return names.filter((name) => !setAside.test(name)).map((name) => join(directory, name));
}

/** Only misspelt names, because arguments may refer to other files there. */
async function amongArguments({ args }: Paths): Promise<readonly string[]> {
  return (await filesIn(args)).flatMap((path) => {
    const name = basename(path);
    const meant = argumentFiles.includes(name) || name === "snap-env" ? undefined : nearest(name, argumentFiles);
    return meant === undefined ? [] : [`${path} is not read (did you mean ${meant}?)`];
  });
}

async function amongImages({ images, sharedImages }: Paths): Promise<readonly string[]> {
  const own = (await filesIn(images)).filter((path) => path !== sharedImages && !archiveName.test(path));
  const shared = (await filesIn(sharedImages)).filter((path) => !sharedFileName.test(basename(path)));
  return [
    ...own.map((path) => `${path} is not imported (only .tar, .tar.gz, .tgz and .tar.zst files are)`),
    ...shared.map((path) => `${path} is not imported (move it to ${images}, or use 'k8s images import')`),
  ];
}

async function amongContainerdFiles({ containerd }: Paths): Promise<readonly string[]> {
  const files = await filesIn(containerd.confD);
  return files.filter((path) => !path.endsWith(".toml")).map((path) => `${path} is not read (only .toml files are)`);
}

async function amongRegistries({
  containerd: { config, confD, configDir, hostsD },
}: Paths): Promise<readonly string[]> {
  const entries = await filesIn(hostsD);
  const inside = (await Promise.all(entries.map(filesIn))).flat().filter((path) => basename(path) !== "hosts.toml");
  const misplaced = [...entries, ...inside].filter((path) => /\.(toml|ya?ml)$/.test(path));
  // Most guides for containerd name this directory.
  const usual = await filesIn(join(configDir, "certs.d"));
  const isConfigured = usual.length > 0 && (await mentions([config, ...(await filesIn(confD))], /certs\.d/));
  return [...misplaced, ...(isConfigured ? [] : usual)].map(
    (path) => `${path} is not read (registries belong in ${hostsD}/REGISTRY/hosts.toml)`,
  );
}

/** kubeadm's clusters run the Pods of this directory. */
async function staticPods({ kubernetes, args, kubeletConfig }: Paths): Promise<readonly string[]> {
  const [first] = await filesIn(join(kubernetes, "manifests"));
  if (first === undefined) return [];
  const files = [join(args, "kubelet"), kubeletConfig];
  const hasOwnConfig = !(await readTextOrEmpty(join(args, "kubelet"))).includes(kubeletConfig);
  if (hasOwnConfig || (await mentions(files, /--pod-manifest-path|--config-dir|staticPodPath/))) return [];
  const directory = dirname(first);
  return [`the Pods in ${directory} do not run (use 'k8s set args.kubelet+=--pod-manifest-path=${directory}')`];
}

async function mentions(files: readonly string[], pattern: RegExp): Promise<boolean> {
  return (await Promise.all(files.map(readTextOrEmpty))).some((text) => pattern.test(text));
}
