import { mkdir, mkdtempDisposable, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { createFakeDaemon, sendSync } from "../support/fake-daemon.ts";
import { startCli } from "../support/run-cli.ts";
import { localNode } from "../support/statuses.ts";

describe("k8s helm", () => {
  test("runs the machine's helm with the cluster's kubeconfig, and passes on its exit code", async () => {
    await using root = await mkdtempDisposable(join(tmpdir(), "k8s-helm-"));
    await mkdir(join(root.path, "bin"));
    await writeFile(join(root.path, "bin/helm"), '#!/bin/sh\necho "$KUBECONFIG $*"\nexit 7\n', { mode: 0o755 });
    await using daemon = await createFakeDaemon({
      "GET /1.0/k8sd/node": (_request, answer) => sendSync(answer, localNode),
    });
    const env = { PATH: `${join(root.path, "bin")}:/usr/bin:/bin`, TEST_ROOT: "/r", SNAP_COMMON: root.path };
    await mkdir(join(root.path, "var/lib/k8sd"), { recursive: true });
    await symlink(daemon.stateDir, join(root.path, "var/lib/k8sd/state"));
    expect(await startCli({ args: ["helm", "list", "--all=true", "-h"], env }).result).toEqual({
      code: 7,
      stdout: "/r/etc/kubernetes/admin.conf list --all=true -h\n",
      stderr: "",
    });
  });
});
