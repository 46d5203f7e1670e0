import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import type { Host } from "../../../../../src/core/host/host.ts";
import { checkMachine } from "../../../../../src/subsystems/membership/bootstrap/check-command.ts";
import { createTestHost, type TestHost } from "../../../../support/fake-host.ts";

let host: TestHost;
beforeEach(async () => {
  host = await createTestHost();
});
afterEach(() => host[Symbol.asyncDispose]());

const free: Host["preflight"] = {
  ports: async () => [],
  emptyDirectories: async () => [],
  programs: async () => [],
  containers: async () => [],
  system: async () => [],
};

const check = (preflight: Partial<Host["preflight"]> = {}) =>
  checkMachine(
    {
      ...host,
      preflight: { ...free, ...preflight },
      run: async () => ({ exitCode: 0, stdout: "10.1.0.0/16 via 192.0.2.1 dev eth0\n", stderr: "" }),
      interfaces: () => [
        { name: "eth0", addresses: [{ address: "192.0.2.10", family: 4, prefix: 24, internal: false }] },
      ],
    },
    AbortSignal.timeout(60_000),
  );

describe("k8s install --check", () => {
  test("names the address and the ranges that a bootstrap would choose", async () => {
    const { ok, text } = await check();
    expect(ok).toBe(true);
    expect(text).toMatch(/^This machine can be a node, with the address 192\.0\.2\.10:6400\.\n/);
    expect(text).toContain("- pod-cidr is 10.244.0.0/16, because of the route 10.1.0.0/16 via 192.0.2.1\n");
  });

  test("lists everything in the way with its remedy", async () => {
    const { paths } = host;
    await mkdir(paths.pki, { recursive: true });
    await writeFile(join(paths.kubernetes, "admin.conf"), "");
    const ports = async () => [{ message: "port 6443 is in use by nginx", remedy: "Stop nginx." }];
    const { ok, text } = await check({ ports });
    expect(ok).toBe(false);
    expect(text).toMatch(
      /^This machine cannot be a node yet:\n- port 6443 is in use by nginx\. Stop nginx\.\n- .*admin\.conf/,
    );
  });
});
