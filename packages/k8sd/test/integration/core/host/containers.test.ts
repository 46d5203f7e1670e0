import { spawn } from "node:child_process";
import { once } from "node:events";
import { expect, test } from "vitest";
import { shimsOf } from "../../../../src/core/host/containers.ts";

test("finds the shims of this node's containerd, not those of others", async () => {
  const socket = `/run/k8sd-test-${process.pid}.sock`;
  const start = (address: string) =>
    // It waits for its standard input.
    spawn("sh", ["-c", "read x", "-address", address], { argv0: "/snap/bin/containerd-shim-runc-v2" });
  const shims = [start(socket), start(`${socket}.other`)];
  try {
    await Promise.all(shims.map((shim) => once(shim, "spawn")));
    expect(await shimsOf(socket)).toEqual([shims[0]?.pid]);
  } finally {
    for (const shim of shims) shim.kill("SIGKILL");
  }
});
