import { dirname } from "node:path";
import { AppError } from "@k8sd/lib/app-error.ts";
import { readTextOrEmpty } from "@k8sd/lib/read-file.ts";
import { ensureDirectory, removeFile, writeFileIfChanged } from "@k8sd/lib/write-file.ts";
import type { Host } from "../../../core/host/host.ts";
import type { Paths } from "../../../core/host/paths.ts";
import { mountPoints, resolved } from "../../../core/host/remove-tree.ts";
import type { Image } from "./layout.ts";

export interface MountHost extends Pick<Host, "run"> {
  readonly paths: Pick<Paths, "volumeMounts">;
}

/** Replaying a journal or writing dirty pages takes long on a slow disk. */
const mountMs = 300_000;
/** `mount --all` reports that some or all mounts failed. */
const mountFailures = [32, 64];

const escaped = (path: string): string =>
  path.replaceAll(/[ \t\n\r\\]/g, (character) => `\\${character.charCodeAt(0).toString(8).padStart(3, "0")}`);
const unescaped = (field: string): string =>
  field.replaceAll(/\\(\d{3})/g, (_, octal: string) => String.fromCharCode(Number.parseInt(octal, 8)));

/** With `loop`, the kernel frees the device at the unmount, and a file never gets two devices. */
const lineOf = ({ file, mount }: Image): string => `${escaped(file)} ${escaped(mount)} auto loop,nodev 0 0\n`;

async function readTable({ paths }: MountHost): Promise<readonly Image[]> {
  const lines = (await readTextOrEmpty(paths.volumeMounts)).matchAll(/^(\/\S+) (\S+) /gm);
  return [...lines].map(([, file = "", mount = ""]) => ({ file: unescaped(file), mount: unescaped(mount) }));
}

async function writeTable({ paths }: MountHost, images: readonly Image[]): Promise<void> {
  await ensureDirectory(dirname(paths.volumeMounts), 0o700);
  await writeFileIfChanged({ path: paths.volumeMounts, content: images.map(lineOf).toSorted().join(""), mode: 0o600 });
}

const othersThan = async (image: Image, host: MountHost): Promise<readonly Image[]> =>
  (await readTable(host)).filter(({ file }) => file !== image.file);

export const isMounted = async ({ mount }: Image): Promise<boolean> =>
  (await mountPoints()).includes(await resolved(mount));

/** Mounts an image now and at every boot. Calls that change the table must not overlap. */
export async function mountImage(image: Image, host: MountHost, signal: AbortSignal): Promise<void> {
  await writeTable(host, [...(await othersThan(image, host)), image]);
  if (await isMounted(image)) return;
  await ensureDirectory(image.mount, 0o700);
  // The same command and lock as in `run-service`.
  const table = host.paths.volumeMounts;
  const argv = ["flock", `${table}.lock`, "mount", "--all", "--fstab", table];
  const { stderr } = await host.run(argv, { signal, timeoutMs: mountMs, okExitCodes: mountFailures });
  if (await isMounted(image)) return;
  const reason = stderr.split("\n").find((line) => line.includes(dirname(image.file).replace(/.*\//, ""))) ?? stderr;
  throw new AppError("conflict", `cannot mount ${image.file}: ${reason.replace(/^mount: [^:]*: |\.$/g, "")}`, {
    remedy: "'dmesg' on the node shows the kernel's reason.",
  });
}

export async function unmountImage(image: Image, host: MountHost, signal: AbortSignal): Promise<void> {
  await writeTable(host, await othersThan(image, host));
  if (await isMounted(image)) await host.run(["umount", image.mount], { signal, timeoutMs: mountMs });
}

/** For a node that leaves its cluster. The images stay. */
export async function unmountVolumes(host: MountHost, signal: AbortSignal): Promise<void> {
  for (const image of await readTable(host)) {
    if (await isMounted(image)) await host.run(["umount", "--lazy", image.mount], { signal, timeoutMs: mountMs });
  }
  await removeFile(host.paths.volumeMounts);
  await removeFile(`${host.paths.volumeMounts}.lock`);
}
