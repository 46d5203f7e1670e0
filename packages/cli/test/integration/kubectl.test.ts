import { chmod, mkdir, mkdtemp, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { startCli } from "../support/run-cli.ts";

/** Installs a fake kubectl that prints its arguments and exits with the given code. */
async function aHost(files: readonly string[], code = 0) {
  const directory = await mkdtemp(join(tmpdir(), "k8s-kubectl-"));
  await mkdir(join(directory, "bin"));
  await mkdir(join(directory, "etc/kubernetes"), { recursive: true });
  for (const file of files) await writeFile(join(directory, "etc/kubernetes", file), "");
  const kubectl = join(directory, "bin/kubectl");
  const script = `#!/bin/sh\nprintf '%s\\n' "$KUBECONFIG" "$EDITOR" "$@"\ncat\nexit ${code}\n`;
  await writeFile(kubectl, script);
  await chmod(kubectl, 0o755);
  await symlink("kubectl", join(directory, "bin/helm"));
  const env = { SNAP: directory, TEST_ROOT: directory };
  return { directory, env, [Symbol.asyncDispose]: () => rm(directory, { recursive: true, force: true }) };
}

describe.concurrent("k8s kubectl", () => {
  test.each([
    [["get", "pods", "-o", "json", "--wait-ready=x"]],
    [["exec", "-it", "pod", "--", "ls", "-l"]],
    [["--help"]],
    [["-n", "x", "--state-dir", "y", "-v", "8"]],
    [["apply", "-f", "-", "--output-format=xml"]],
  ])("gives %j to kubectl as they are", async (args) => {
    await using host = await aHost(["admin.conf", "kubelet.conf"]);
    const result = await startCli({ args: ["kubectl", ...args], env: host.env, stdin: "input" }).result;
    const head = [join(host.directory, "etc/kubernetes/admin.conf"), "nano"];
    expect(result).toEqual({ code: 0, stdout: `${[...head, ...args].join("\n")}\ninput`, stderr: "" });
  });

  test("exits with kubectl's code", async () => {
    await using host = await aHost(["admin.conf"], 42);
    expect((await startCli({ args: ["kubectl", "x"], env: host.env }).result).code).toBe(42);
  });

  test("uses the kubelet's kubeconfig on a worker", async () => {
    await using host = await aHost(["kubelet.conf"]);
    const { stdout } = await startCli({ args: ["kubectl"], env: host.env }).result;
    expect(stdout.split("\n")[0]).toBe(join(host.directory, "etc/kubernetes/kubelet.conf"));
  });

  test("keeps the user's KUBECONFIG and EDITOR", async () => {
    await using host = await aHost([]);
    const env = { ...host.env, KUBECONFIG: "/my/config", EDITOR: "ed" };
    const { stdout } = await startCli({ args: ["kubectl"], env }).result;
    expect(stdout).toBe("/my/config\ned\n");
  });

  test("reports a missing kubeconfig", async () => {
    await using host = await aHost([]);
    const base = join(host.directory, "etc/kubernetes");
    expect(await startCli({ args: ["kubectl"], env: host.env }).result).toEqual({
      code: 1,
      stdout: "",
      stderr: `Error: ${base}/admin.conf and ${base}/kubelet.conf do not exist; please set KUBECONFIG.\n`,
    });
  });

  test("reports a missing kubectl", async () => {
    await using host = await aHost(["admin.conf"]);
    const { code, stderr } = await startCli({ args: ["kubectl"], env: { ...host.env, SNAP: "/nonexistent" } }).result;
    expect(code).toBe(1);
    expect(stderr).toContain("cannot run /nonexistent/bin/kubectl");
  });
});

describe.concurrent.each(["kubectl", "helm"])("k8s %s without root", (program) => {
  async function run(host: Awaited<ReturnType<typeof aHost>>, args: readonly string[], env = {}) {
    const user = { TEST_UID: "1000", HOME: host.directory, EDITOR: "ed" };
    return startCli({ args: [program, ...args], env: { ...host.env, ...user, ...env } }).result;
  }

  test("leaves ~/.kube/config to the program, without the daemon", async () => {
    await using host = await aHost(["admin.conf"]);
    await mkdir(join(host.directory, ".kube"));
    await writeFile(join(host.directory, ".kube/config"), "");
    expect(await run(host, ["get"])).toEqual({ code: 0, stdout: "\ned\nget\n", stderr: "" });
  });

  test("adds the machine's addresses to the exceptions of a proxy", async () => {
    await using host = await aHost(["admin.conf"]);
    await writeFile(join(host.directory, "bin/kubectl"), '#!/bin/sh\necho "$NO_PROXY"\n');
    const env = { KUBECONFIG: "/a", https_proxy: "http://proxy.example:3128", NO_PROXY: "", no_proxy: "a.example" };
    expect((await run(host, [], env)).stdout).toMatch(/^a\.example,.*127\.0\.0\.1/);
  });

  test("accepts KUBECONFIG and --kubeconfig", async () => {
    await using host = await aHost(["admin.conf"]);
    expect((await run(host, [], { KUBECONFIG: "/a:/b" })).stdout).toBe("/a:/b\ned\n");
    expect((await run(host, ["--kubeconfig=/a"])).stdout).toBe("\ned\n--kubeconfig=/a\n");
  });

  test("suggests sudo or a kubeconfig when the user has none", async () => {
    await using host = await aHost(["admin.conf"]);
    const { code, stdout, stderr } = await run(host, ["get"], { KUBECONFIG: "" });
    expect([code, stdout]).toEqual([1, ""]);
    expect(stderr).toMatch(
      /^You do not have enough permissions\. Please re-run the command with sudo\.\n.*--user NAME/,
    );
  });
});
