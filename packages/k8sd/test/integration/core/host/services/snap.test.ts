import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";

import { silentLog } from "../../../../../src/core/host/log.ts";
import { createRun } from "../../../../../src/core/host/run.ts";
import type { ServiceManager, ServiceSpec } from "../../../../../src/core/host/services/service-manager.ts";
import { createSnapServices } from "../../../../../src/core/host/services/snap.ts";
import { createTestHost, type TestHost } from "../../../../support/fake-host.ts";

/** A fake snapctl with two services; it keeps their state in files and records every change. */
const snapctl = (directory: string): string => `#!/bin/sh
cd ${directory}
if [ -e other ]; then rm other; echo 'error: snap "k8s_two" has "refresh-snap" change in progress' >&2; exit 1; fi
echo "$*" >>calls
for last; do :; done
service=\${last#k8s_two.}
case $1 in
  stop) if [ -e killed ]; then echo disabled failed; else echo disabled inactive; fi >$service ;;
  start) if [ -e slow ]; then (sleep 1; echo enabled active >$service) >&- 2>&- & echo "error: start command is taking too long" >&2; exit 1; fi
    echo enabled active >$service ;;
  restart) if [ -e broken ]; then echo "error: cannot perform the following tasks: start failed" >&2; exit 1; fi ;;
esac
`;

const systemctl = (directory: string): string => `#!/bin/sh
cd ${directory}
if [ "$1" = reset-failed ]; then sed -i s/failed/inactive/ "$(basename "\${2#snap.k8s_two.}" .service)"; exit; fi
shift 2
for unit; do
  service=\${unit#snap.k8s_two.}
  case $service in kubelet.service | containerd.service) load=loaded ;; *) load=not-found ;; esac
  read -r startup current 2>/dev/null <\${service%.service} || { startup=disabled current=inactive; }
  [ ! -e pid ] || echo MainPID=4711
  printf 'LoadState=%s\\nUnitFileState=%s\\nActiveState=%s\\n\\n' $load $startup $current
done
`;

const signal = AbortSignal.timeout(240_000);
const spec: ServiceSpec = {
  name: "kubelet",
  description: "",
  program: "/snap/k8s/current/bin/kubelet",
  args: { "--config": "/a b" },
  env: {},
  files: [],
  after: [],
  notifies: false,
  delegates: false,
  kill: "group",
  stopTimeoutSeconds: 5,
};

let host: TestHost;
let services: ServiceManager;

beforeEach(async () => {
  host = await createTestHost();
  await writeFile(join(host.paths.bin, "snapctl"), snapctl(host.root), { mode: 0o755 });
  await writeFile(join(host.paths.bin, "systemctl"), systemctl(host.root), { mode: 0o755 });
  const run = createRun({ PATH: `${host.paths.bin}:${process.env.PATH}` });
  services = createSnapServices({ paths: host.paths, instance: "k8s_two" }, { run, log: silentLog });
});
afterEach(() => host[Symbol.asyncDispose]());

const calls = async (): Promise<string[]> =>
  (await readFile(join(host.root, "calls"), "utf8").catch(() => "")).split("\n").filter(Boolean);

test("starts, restarts and stops services of the snap's instance, each only when needed", async () => {
  expect(await services.apply(spec, signal)).toBe("changed");
  expect(await services.apply(spec, signal)).toBe("unchanged");
  expect(await readFile(join(host.paths.args, "kubelet"), "utf8")).toBe('--config="/a b"\n');
  await services.start("kubelet", signal);
  await services.start("kubelet", signal);
  expect(await services.status("kubelet", signal)).toEqual({ state: "running" });
  await services.restart("kubelet", signal);
  await services.stop("kubelet", signal);
  await services.stop("kubelet", signal);
  expect(await services.status("kubelet", signal)).toEqual({ state: "stopped" });
  expect(await calls()).toEqual([
    "start --enable k8s_two.kubelet",
    "restart k8s_two.kubelet",
    "stop --disable k8s_two.kubelet",
  ]);
});

test("a service that systemd killed during its stop leaves no failed unit", async () => {
  await services.start("kubelet", signal);
  await writeFile(join(host.root, "killed"), "");
  await services.stop("kubelet", signal);
  expect(await readFile(join(host.root, "kubelet"), "utf8")).toBe("disabled inactive\n");
});

test("a restart enables a stopped service", async () => {
  await services.restart("kubelet", signal);
  expect(await calls()).toEqual(["start --enable k8s_two.kubelet"]);
});

test("errors quote snapd", async () => {
  await services.start("kubelet", signal);
  await writeFile(join(host.root, "broken"), "");
  await expect(services.restart("kubelet", signal)).rejects.toMatchObject({
    message:
      "cannot run snapctl restart k8s_two.kubelet: exit code 1: error: cannot perform the following tasks: start failed",
  });
});

test("a start continues after the timeout of snapctl", async () => {
  await writeFile(join(host.root, "slow"), "");
  await services.start("kubelet", signal);
  expect(await services.status("kubelet", signal)).toEqual({ state: "running" });
});

test("a start waits for the end of another change of the snap", async () => {
  await writeFile(join(host.root, "other"), "");
  await services.start("kubelet", signal);
  expect(await calls()).toEqual(["start --enable k8s_two.kubelet"]);
  expect(await services.statuses(["kubelet", "containerd"], signal)).toEqual([
    { state: "running" },
    { state: "stopped" },
  ]);
});

test("an enabled service that does not run counts as failed", async () => {
  await writeFile(join(host.root, "containerd"), "enabled inactive\n");
  expect(await services.status("containerd", signal)).toMatchObject({ state: "failed" });
});

test("a service that the snap does not declare counts as stopped and cannot be started", async () => {
  await services.stop("etcd", signal);
  expect(await services.status("etcd", signal)).toEqual({ state: "stopped", reason: "not installed" });
  await expect(services.start("etcd", signal)).rejects.toMatchObject({
    kind: "not-found",
    remedy: expect.stringContaining("Install the snap"),
  });
  expect(await calls()).toEqual([]);
});

test("reports the process of a service that has never crashed", async () => {
  await services.start("kubelet", signal);
  await writeFile(join(host.root, "pid"), "");
  expect(await services.status("kubelet", signal)).toEqual({ state: "running", pid: 4711 });
});
