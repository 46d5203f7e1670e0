import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { routesOf } from "../support/answers.ts";
import { createFakeDaemon, type FakeDaemon, sendError } from "../support/fake-daemon.ts";
import { runInProcess } from "../support/in-process.ts";

const key = "AQBbNaZl9ikmGxAAFqCXe0nsXMUotJTexample0==";
const fsid = "9b685eff-ea73-4f42-8d89-5f7c98e19879";

const run = ({ stateDir, directory }: FakeDaemon, ...flags: string[]) =>
  runInProcess(["connect-external-ceph", ...flags, "--state-dir", stateDir], 0, "", directory);

async function installMicroCeph({ directory }: FakeDaemon): Promise<void> {
  const conf = join(directory, "var/snap/microceph/current/conf");
  await mkdir(conf, { recursive: true });
  await writeFile(join(conf, "ceph.conf"), `[global]\nfsid = ${fsid}\nmon host = 127.0.0.1`);
  await writeFile(join(conf, "ceph.keyring"), `[client.admin]\n\tkey = ${key}`);
}

describe("k8s connect-external-ceph", () => {
  test("names the files that it has looked for", async () => {
    await using daemon = await createFakeDaemon({});
    const stderr = expect.stringContaining("microceph/current/conf/ceph.conf");
    expect(await run(daemon)).toEqual({ code: 1, stdout: "", stderr });
  });

  test("sends MicroCeph's settings and the flags, and prints the result", async () => {
    const connectCeph = {
      "storage-classes": ["ceph-rbd", "cephfs"],
      warnings: ["Only the monitors were checked."],
      "missing-drivers": ["rbd.csi.ceph.com"],
    };
    await using daemon = await createFakeDaemon(routesOf({ connectCeph }));
    await installMicroCeph(daemon);
    expect(await run(daemon)).toEqual({
      code: 0,
      stdout: `Created the StorageClasses ceph-rbd and cephfs for ${fsid} (client.admin).\n`,
      stderr: `Only the monitors were checked.
The driver rbd.csi.ceph.com is not installed, so its claims stay pending. Install ceph-csi in namespace ceph-csi.
`,
    });
    const ceph = { fsid, monitors: ["127.0.0.1:6789"], user: "admin", key, timeout: 90e9 };
    expect(daemon.received.at(-1)?.body).toEqual({ ...ceph, namespace: "ceph-csi", check: true });

    await run(daemon, "--rbd-pool=a", "--no-rbd-pool-auto-create", "--fs-name=b", "--namespace=c", "--no-check");
    const places = { "rbd-pool": "a", "rbd-pool-auto-create": false, "fs-name": "b" };
    expect(daemon.received.at(-1)?.body).toEqual({ ...ceph, ...places, namespace: "c", check: false });
  });

  test("reports the daemon's error", async () => {
    await using daemon = await createFakeDaemon({
      ...routesOf(),
      "POST /1.0/k8sd/ceph": (_request, answer) => sendError(answer, 400, "there is no pool typo"),
    });
    await installMicroCeph(daemon);
    const stderr = expect.stringMatching(/^Error: Cannot connect the cluster to Ceph.*there is no pool typo\n$/s);
    expect(await run(daemon)).toEqual({ code: 1, stdout: "", stderr });
  });
});
