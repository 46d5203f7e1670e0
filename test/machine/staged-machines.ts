import { join } from "node:path";
import { cacheDirectory, createCache } from "../../packaging/upstream/cache.ts";
import { readManifest } from "../../packaging/upstream/manifest.ts";
import type { Network } from "../hosts/network.ts";
import { installDaemon } from "../node.ts";
import type { Staged } from "../stage.ts";
import { makeDrive, obtainRootImage } from "./disk-images.ts";
import { obtainKernel } from "./kernel.ts";
import { createMachine, type Machine } from "./machine.ts";

const moveDrive = `systemctl is-system-running --wait || :
systemctl stop snap-k8s-current.mount
rm -r /snap
sed -i 's|/snap/k8s/current|/media|' /etc/fstab
systemctl daemon-reload
systemctl start media.mount`;

/** This kernel runs one thread of a process at a time, and signals are slow in it. */
const goSettings = "GOMAXPROCS=1 GODEBUG=asyncpreemptoff=1";

/** Prepares the kernel, Debian and the staged tree. */
export async function prepareMachines(staged: Staged, network: Network, signal: AbortSignal) {
  const report = (line: string): void => console.error(line);
  const manifest = await readManifest(join(import.meta.dirname, "../../packaging/upstream/components.yaml"));
  const cache = createCache({ directory: cacheDirectory(process.env), signal, report });
  const context = { cache, archive: manifest.debian, signal, report };
  const kernel = await obtainKernel(context);
  const root = await obtainRootImage(kernel, context);
  const usr = staged.usrLayers.at(-1) ?? "/usr";
  const tree = join(network.dir, "tree.ext4");
  await makeDrive(staged.snap, tree, "k8s", signal);
  async function boot(name: string, prepare: (machine: Machine) => Promise<unknown>): Promise<Machine> {
    const machine = await createMachine({ name, network, kernel: kernel.program, root, tree, usr });
    try {
      await machine.writeFile("/etc/systemd/system.conf.d/go.conf", `[Manager]\nDefaultEnvironment=${goSettings}\n`);
      await machine.run("systemctl", "set-environment", ...goSettings.split(" "));
      await prepare(machine);
      return machine;
    } catch (error) {
      await machine[Symbol.asyncDispose]();
      throw error;
    }
  }
  return {
    /** Boots a machine with k8sd installed. */
    node: (name: string) =>
      boot(name, async (machine) => {
        await machine.run("ln", "-s", "/snap/k8s/current/bin/k8s", "/usr/local/bin/k8s");
        await installDaemon(machine, staged);
      }),
    /** Boots a machine without k8sd, which has the staged tree at /media. */
    empty: (name: string) => boot(name, (machine) => machine.run("sh", "-ec", moveDrive)),
  };
}
