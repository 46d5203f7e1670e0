import { mkdir, mkdtempDisposable, readdir, readFile, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { execa } from "execa";
import { describe, expect, test } from "vitest";
import { createPaths } from "../../../../../src/core/host/paths.ts";
import { createRun } from "../../../../../src/core/host/run.ts";
import { writeReport } from "../../../../../src/subsystems/status/inspect/command.ts";
import { createRedactor } from "../../../../../src/subsystems/status/inspect/redact.ts";

const options = { allNamespaces: false, logLines: 100, coreDumps: "/nonexistent" };

describe("k8s inspect", () => {
  test("writes a report that lists its files and has none of the node's secrets", async () => {
    await using directory = await mkdtempDisposable(join(tmpdir(), "k8sd-inspect-"));
    const root = directory.path;
    const paths = createPaths({ root, snap: join(root, "snap"), snapCommon: join(root, "common") });
    const canaries: string[] = [];
    const canary = (name: string) => {
      const text = `canary${name}${"0123456789abcdef".repeat(2)}`;
      canaries.push(text);
      return text;
    };
    const plant = async (path: string, content: string) => {
      await mkdir(dirname(path), { recursive: true });
      await writeFile(path, content);
    };
    const pem = (text: string) => `-----BEGIN PRIVATE KEY-----\n${text}\n-----END PRIVATE KEY-----\n`;
    await plant(join(paths.pki, "ca.key"), pem(canary("CaKey")));
    await plant(paths.nodeKey, pem(canary("NodeKey")));
    await plant(paths.sealKey, canary("SealKey"));
    await plant(paths.nodeToken, `${canary("NodeToken")}\n`);
    await plant(paths.datastoreUrl, `postgres://k8s:${canary("Database")}@db.example/k8s`);
    await plant(paths.kubeconfig.admin, `apiVersion: v1\nusers:\n- user:\n    client-key-data: ${canary("Admin")}\n`);
    await plant(join(paths.args, "kubelet"), `--max-pods="60"\n--some-token="${canary("Argument")}"\n`);
    await plant(join(paths.args, "kubelet-env"), `HTTPS_PROXY=http://ann:${canary("Proxy")}@proxy:3128\n`);
    // A program that prints every secret of the node.
    const all = canaries.map((text) => `it printed ${text} here`).join("\n");
    const form = [`--token=${canary("Form")}`, `Authorization: Bearer ${canary("Bearer")}`, pem(canary("Printed"))];
    await plant(join(paths.supervisor.logs, "kubelet.log"), `${all}\n${form.join("\n")}\nthe disk is full\n`);

    await plant(join(paths.args, "conf.d/encryption.yaml"), canary("ExtraFile"));
    const file = join(root, "report.tar.gz");
    const run = createRun({ PATH: process.env.PATH ?? "" });
    expect(await writeReport(file, { paths, run }, options, AbortSignal.timeout(120_000))).toBeGreaterThan(500);
    expect((await stat(file)).mode & 0o077).toBe(0);
    await execa("tar", ["-xzf", file, "-C", root]);
    const report = join(root, "inspection-report");
    const entries = await readdir(report, { recursive: true, withFileTypes: true });
    const names = entries.flatMap((entry) => (entry.isFile() ? [join(entry.parentPath, entry.name)] : []));
    const texts = await Promise.all(names.map((name) => readFile(name, "utf8")));
    expect(canaries.filter((text) => texts.some((content) => content.includes(text)))).toEqual([]);

    const contents = await readFile(join(report, "contents.txt"), "utf8");
    for (const name of names) {
      if (!name.endsWith("/contents.txt")) expect(contents).toContain(name.slice(report.length + 1));
    }
    expect(await readFile(join(report, "logs/kubelet.txt"), "utf8")).toContain("the disk is full");
    expect(await readFile(join(report, "arguments/kubelet"), "utf8")).toContain('--max-pods="60"');
  });

  test.each([
    ['--kubelet-token="abcdef123456"', '--kubelet-token="(secret)"'],
    ['{"secretKey": "abc+/123", "a": 1}', '{"secretKey": "(secret)", "a": 1}'],
    ["AWS_SECRET_ACCESS_KEY=abc", "AWS_SECRET_ACCESS_KEY=(secret)"],
    ["password=7!kQ9xx", "password=(secret)"],
    ["secret=true-story", "secret=(secret)"],
    ["token=off\npassword: 12s", "token=(secret)\npassword: 12s"],
    ["Authorization: Basic YW5uOnB3", "Authorization: (secret)"],
    ["authorization: bearer abc.def", "authorization: (secret)"],
    ["http://ann:pw@proxy:3128", "http://(secret)@proxy:3128"],
  ])("hides the value in %s", (text, hidden) => {
    expect(createRedactor([])(text)).toBe(hidden);
  });

  test("takes time in proportion to the length of a log", () => {
    const redact = createRedactor([]);
    const time = (text: string) => {
      const begun = performance.now();
      redact(text);
      return performance.now() - begun;
    };
    time("x".repeat(10_000));
    expect(time("token".repeat(400_000))).toBeLessThan(10_000);
  });

  test("keeps what only looks like a secret from afar", () => {
    const text = [
      '--tls-private-key-file="/etc/kubernetes/pki/apiserver.key"',
      '--authorization-mode="Node,RBAC"',
      '--authentication-token-webhook-cache-ttl="10s"',
      "automountServiceAccountToken: false",
      "the token expired at 12:04",
      "https://10.0.0.1:6443/api",
      "-----BEGIN CERTIFICATE-----",
    ].join("\n");
    expect(createRedactor([])(text)).toBe(text);
  });
});
