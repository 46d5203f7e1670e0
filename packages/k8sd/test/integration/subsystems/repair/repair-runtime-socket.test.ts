import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pino } from "pino";
import { expect, test } from "vitest";
import type { ServiceStatus } from "../../../../src/core/host/services/service-manager.ts";
import { repairRuntimeSocket } from "../../../../src/subsystems/repair/repair-runtime-socket.ts";

test("restarts containerd when its socket is gone, and not while it starts", async () => {
  const directory = await mkdtemp(join(tmpdir(), "k8sd-"));
  const socket = join(directory, "containerd.sock");
  let status: ServiceStatus = { state: "running", pid: 1 };
  let restarts = 0;
  const services = {
    status: async () => status,
    restart: async () => {
      restarts += 1;
    },
  };
  const watch = repairRuntimeSocket({ paths: { containerd: { socket } }, services, log: pino({ level: "silent" }) });
  const { signal } = new AbortController();
  const look = async (): Promise<number> => {
    await watch.reconcile(signal);
    return restarts;
  };
  expect(await look()).toBe(0);
  await writeFile(socket, "");
  expect(await look()).toBe(0);
  await rm(socket);
  expect(await look()).toBe(1);
  status = { state: "running", pid: 2 };
  expect(await look()).toBe(1);
  await rm(directory, { recursive: true });
});
