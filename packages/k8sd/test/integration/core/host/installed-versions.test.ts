import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, test } from "vitest";
import { installedVersions } from "../../../../src/core/host/installed-versions.ts";
import { createProgramVersions } from "../../../../src/core/host/program-versions.ts";
import { createRun } from "../../../../src/core/host/run.ts";

test("the versions of installed programs are those that they print; unknown ones are left out", async () => {
  const bin = await mkdtemp(join(tmpdir(), "k8sd-versions-"));
  const prints: Readonly<Record<string, string>> = {
    kubelet: "echo Kubernetes v1.37.3",
    containerd: "echo containerd github.com/containerd/containerd/v2 v2.4.3 0123abc",
    runc: "echo runc version 1.5.3; echo spec: 1.3.0",
    "cni/bridge": "echo CNI bridge plugin version unknown >&2; echo CNI protocol versions supported: 0.1.0, 1.0.0 >&2",
    // As with a C library that is too old.
    etcd: "exit 1",
  };
  for (const [name, script] of Object.entries(prints)) {
    await mkdir(dirname(join(bin, name)), { recursive: true });
    await writeFile(join(bin, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  }
  const versions = await installedVersions(bin, createRun({}));
  await rm(bin, { recursive: true });
  expect(versions).toEqual({
    kubernetes: "1.37.3",
    containerd: "2.4.3",
    runc: "1.5.3",
  });
});

test("k8sd runs kubelet for its version only when the program has changed", async () => {
  const bin = await mkdtemp(join(tmpdir(), "k8sd-versions-"));
  let runs = 0;
  const host = {
    paths: { bin },
    run: async () => {
      runs += 1;
      return { exitCode: 0, stdout: `Kubernetes v1.37.${runs}`, stderr: "" };
    },
  } as unknown as Parameters<typeof createProgramVersions>[0];
  const versions = createProgramVersions(host, { k8sd: "1.0.0", kubernetes: true });
  const { signal } = new AbortController();
  expect(await versions(signal)).toEqual({ k8sd: "1.0.0" });
  await writeFile(join(bin, "kubelet"), "a");
  expect(await versions(signal)).toEqual({ k8sd: "1.0.0", kubernetes: "1.37.1" });
  expect(await versions(signal)).toEqual({ k8sd: "1.0.0", kubernetes: "1.37.1" });
  await writeFile(join(bin, "kubelet"), "another");
  expect(await versions(signal)).toEqual({ k8sd: "1.0.0", kubernetes: "1.37.2" });
  await rm(bin, { recursive: true });
});
