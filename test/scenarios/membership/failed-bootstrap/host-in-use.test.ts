import { once } from "node:events";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { becomesReady, bootstrap, k8s } from "../../../expect-node.ts";
import { hostsUnavailable } from "../../../hosts/available.ts";
import { killGroup } from "../../../hosts/exec.ts";
import type { Host, HostSnapshot } from "../../../hosts/types.ts";
import { createNode } from "../../../node.ts";
import { stagedForTests } from "../../../stage.ts";
import { expectClean, failedBootstrap } from "./attempt.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

/** Existing files that prevent a bootstrap, with texts that the error must contain. */
const foreignFiles: readonly { readonly path: string; readonly says: string }[] = [
  { path: "/etc/kubernetes/pki/ca.crt", says: "/etc/kubernetes/pki is not empty: it holds ca.crt" },
  { path: "/etc/kubernetes/admin.conf", says: "/etc/kubernetes/admin.conf" },
  { path: "/etc/containerd/config.toml", says: "/etc/containerd/config.toml" },
  {
    path: "/var/snap/k8s/common/var/lib/k8s-datastore/state.db",
    says: "k8s-datastore is not empty: it holds state.db",
  },
  { path: "/run/containerd/task/x", says: "/run/containerd is not empty: it holds task" },
];
/** Directories that these files need. */
const foreignParents = ["/etc/kubernetes", "/etc/containerd", "/var/snap/k8s/common/var/lib", "/run/containerd"];

describe.skipIf(reason !== undefined)("bootstrap on a host that is in use", () => {
  let host: Host;
  beforeAll(async () => {
    host = await createNode({ staged: await stagedForTests() });
  });
  afterAll(() => host?.[Symbol.asyncDispose]());

  /** Starts a program that listens on these ports. @returns its process ID in the host */
  async function listen(ports: readonly string[]) {
    const code = `for (const port of process.argv.slice(1)) {
      const [host, number] = port.includes(":") ? port.split(":") : ["0.0.0.0", port];
      require("node:net").createServer().listen(Number(number), host);
    }
    setTimeout(() => console.log(process.pid), 200);`;
    const child = host.spawn(["/snap/k8s/current/bin/node", "-e", code, ...ports]);
    const [pid] = (await once(child.stdout, "data")) as [Buffer];
    return { pid: pid.toString().trim(), [Symbol.asyncDispose]: () => ended(child) };
  }
  async function ended(child: ReturnType<Host["spawn"]>): Promise<void> {
    const exit = once(child, "exit");
    killGroup(child);
    await exit;
  }

  test("lists all ports that are in use, with their processes", async () => {
    await using first = await listen(["6400", "127.0.0.1:10248"]);
    await using second = await listen(["127.0.0.1:2379", "6443"]);
    const before = await host.snapshot();
    const { stderr, seconds } = await failedBootstrap(host);
    for (const [port, service, owner] of [
      [6400, "k8sd", first.pid],
      [10248, "kubelet", first.pid],
      [2379, "k8s-datastore", second.pid],
      [6443, "kube-apiserver", second.pid],
    ] as const) {
      expect(stderr).toContain(`port ${port} (needed by: ${service}) is already in use by node (pid ${owner})`);
    }
    expect(stderr).toContain(`Stop node (pid ${first.pid})`);
    expect(seconds).toBeLessThan(10);
    await expectClean(host, before);
  });

  describe("with existing files", () => {
    let clean: HostSnapshot;
    let before: HostSnapshot;
    beforeAll(async () => {
      clean = await host.snapshot();
    });

    const write = async ({ path }: { path: string }): Promise<void> => {
      await host.run("mkdir", "-p", path.slice(0, path.lastIndexOf("/")));
      await host.run("sh", "-c", `echo of another program >${path}`);
    };

    test.each(foreignFiles)("names $path", async (file) => {
      await write(file);
      const { stderr } = await failedBootstrap(host);
      expect(stderr).toContain(file.says);
      expect(stderr).toContain("k8s never deletes files that it did not create");
      await host.run("rm", file.path);
    });

    test("names all files at once and does not change them", async () => {
      for (const file of foreignFiles) await write(file);
      before = await host.snapshot();
      const { stderr } = await failedBootstrap(host);
      for (const { says } of foreignFiles) expect(stderr).toContain(says);
      await expectClean(host, before);
      for (const { path } of foreignFiles) expect((await host.run("cat", path)).stdout).toBe("of another program\n");
    });

    test("leaves nothing when the files are removed", async () => {
      const added = (before.file ?? [])
        .filter((line) => !clean.file?.includes(line))
        .map((line) => line.split(" ")[0] ?? "")
        .filter((path) => foreignParents.some((parent) => path.startsWith(parent)));
      await host.run("rm", "-r", "-f", ...added);
      await expectClean(host, clean);
    });
  });

  test("names a missing program", async () => {
    const program = "/snap/k8s/current/bin/kube-scheduler";
    const before = await host.snapshot();
    await host.run("mount", "--bind", "/dev/null", program);
    const { stderr } = await failedBootstrap(host);
    await host.run("umount", program);
    expect(stderr).toContain(program);
    expect(stderr).toContain("Install the complete set of programs again.");
    await expectClean(host, before);
  });

  test("requires root", async () => {
    const before = await host.snapshot();
    const { exitCode, stderr } = await host.tryRun(["setpriv", "--reuid=65534", "--clear-groups", "k8s", "bootstrap"]);
    expect(stderr).toBe("You do not have enough permissions. Please re-run the command with sudo.\n");
    expect(exitCode).toBe(1);
    await expectClean(host, before);
  });

  test("succeeds afterwards, and keeps files that do not interfere", async () => {
    await host.writeFile("/etc/kubernetes/audit-policy.yaml", "of another program\n");
    await bootstrap(host);
    await becomesReady(host);
    expect(await host.readFile("/etc/kubernetes/audit-policy.yaml")).toBe("of another program\n");
    const again = await k8s(host, ["bootstrap"]);
    expect(again.stderr).toBe("Error: The node is already part of a cluster\n");
    expect(again.exitCode).toBe(1);
  });
});
