import { mkdir, mkdtempDisposable, writeFile } from "node:fs/promises";
import { createServer } from "node:https";
import { type AddressInfo, createServer as createTcpServer, type Server } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { renderKubeconfig } from "@k8sd/k8sd/core/kube/kubeconfig.ts";
import { expect, test } from "vitest";
import { keyPair } from "../../../k8sd/test/integration/core/http/fixtures.ts";
import { runInProcess } from "../support/in-process.ts";

const key = "AQBbNaZl9ikmGxAAFqCXe0nsXMUotJTexample0==";
const fsid = "9b685eff-ea73-4f42-8d89-5f7c98e19879";

async function listen(server: Server): Promise<number> {
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  return (server.address() as AddressInfo).port;
}

test("k8s connect-external-ceph finds MicroCeph and applies its objects, also again", async () => {
  await using directory = await mkdtempDisposable(join(tmpdir(), "ceph-"));
  const root = directory.path;
  const applied: string[] = [];
  let refused = "";
  const pair = keyPair("localhost");
  const server = createServer(pair, async (request, response) => {
    let body = "";
    for await (const chunk of request) body += chunk;
    const { pathname = "" } = new URL(request.url ?? "", "https://localhost");
    if (request.method === "PATCH") applied.push(`${pathname} ${JSON.parse(body).kind}`);
    response.statusCode = request.method === "GET" ? 404 : pathname.endsWith(refused || "?") ? 422 : 200;
    response.end(JSON.stringify({ message: "parameters: field is immutable" }));
  });
  const port = await listen(server);
  // Without the program ceph, the monitor's greeting is all that can be checked.
  const monitor = createTcpServer((socket) => socket.end("ceph v2\n"));
  const monitorPort = await listen(monitor);
  const snap = join(root, "snap");
  const run = (...argv: string[]) => runInProcess(["connect-external-ceph", ...argv], 0, "", root, { SNAP: snap });
  expect(await run()).toMatchObject({ code: 1, stderr: expect.stringContaining("microceph/current/conf/ceph.conf") });

  const conf = join(root, "var/snap/microceph/current/conf");
  await mkdir(conf, { recursive: true });
  const monitorAt = (at: number) =>
    writeFile(join(conf, "ceph.conf"), `[global]\nfsid = ${fsid}\nmon host = 127.0.0.1:${at}`);
  await monitorAt(monitorPort);
  await writeFile(join(conf, "ceph.keyring"), `[client.admin]\n\tkey = ${key}`);

  const kubeconfig = renderKubeconfig({
    server: `https://127.0.0.1:${port}`,
    certificateAuthority: pair.cert,
    certificate: pair.cert,
    key: pair.key,
  });
  await mkdir(join(root, "etc/kubernetes"), { recursive: true });
  await writeFile(join(root, "etc/kubernetes/admin.conf"), kubeconfig);
  const first = await run();
  expect(first).toEqual({
    code: 0,
    stdout: `Created the StorageClasses ceph-rbd and cephfs for ${fsid} (client.admin).\n`,
    stderr: expect.stringContaining("The driver rbd.csi.ceph.com is not installed"),
  });
  expect(applied.splice(0)).toEqual([
    "/apis/storage.k8s.io/v1/storageclasses/ceph-rbd StorageClass",
    "/apis/storage.k8s.io/v1/storageclasses/cephfs StorageClass",
    "/api/v1/namespaces/ceph-csi Namespace",
    "/api/v1/namespaces/ceph-csi/secrets/ceph-csi-secret Secret",
    "/api/v1/namespaces/ceph-csi/configmaps/ceph-csi-config ConfigMap",
    "/api/v1/namespaces/ceph-csi/configmaps/ceph-config ConfigMap",
  ]);
  refused = "ceph-rbd";
  const { code, stderr } = await run();
  expect([code, stderr]).toEqual([1, expect.stringContaining("StorageClass ceph-rbd: parameters: field is immutable")]);
  // The drivers still know the cluster that the class belongs to.
  expect(applied).toEqual(["/apis/storage.k8s.io/v1/storageclasses/ceph-rbd StorageClass"]);

  // The program of Ceph gets the key in its environment, where other users cannot read it.
  await mkdir(join(snap, "bin"), { recursive: true });
  const answers = `case "$2 $3" in "osd dump") echo '{"fsid":"${fsid}","pools":[]}';; "fs ls") echo '[{"name":"shared"}]';; esac`;
  const refusal = `case "$CEPH_ARGS" in *--key=${key}*) ;; *) echo '[errno 13] RADOS permission denied' >&2; exit 1;; esac`;
  await writeFile(join(snap, "bin/ceph"), `#!/bin/sh\n${refusal}\n${answers}\n`, { mode: 0o755 });
  refused = "";
  expect(await run("--rbd-pool", "typo")).toMatchObject({ code: 1, stderr: expect.stringContaining("no pool typo") });
  expect(await run()).toMatchObject({ code: 0, stdout: expect.stringContaining("ceph-rbd and cephfs") });
  await writeFile(join(conf, "ceph.keyring"), `[client.other]\n\tkey = ${key.replace("A", "B")}`);
  expect((await run()).stderr).toContain("the monitors refuse the key of client.other");

  const other = createTcpServer((socket) => socket.end("SSH-2.0\n"));
  const otherPort = await listen(other);
  await monitorAt(otherPort);
  const { code: status, stderr: reason } = await run();
  expect([status, reason]).toEqual([
    1,
    `Error: Cannot connect the cluster to Ceph: no monitor answers: 127.0.0.1:${otherPort} is not a monitor of Ceph. If only other machines reach them, add --no-check\n`,
  ]);
  expect((await run("--no-check")).code).toBe(0);
  for (const each of [monitor, other, server]) each.close();
});
