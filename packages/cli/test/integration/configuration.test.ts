import { describe, expect, test } from "vitest";
import { createFakeDaemon, type Routes, sendError, sendSync } from "../support/fake-daemon.ts";
import { startCli } from "../support/run-cli.ts";
import { localNode } from "../support/statuses.ts";

const put = "PUT /1.0/k8sd/cluster/config";
const routes: Routes = {
  "GET /1.0/k8sd/node": (_request, answer) => sendSync(answer, localNode),
  "GET /1.0/k8sd/cluster/config": (_request, answer) =>
    sendSync(answer, { status: { dns: { "cluster-domain": "a.local" } }, datastore: { type: "etcd" } }),
  [put]: (_request, answer) => sendSync(answer, {}),
};
const refused: Routes = { ...routes, [put]: (_request, answer) => sendError(answer, 500, "that cannot be") };

async function run(answers: Routes, ...args: string[]) {
  await using daemon = await createFakeDaemon(answers);
  const result = await startCli({ args: [...args, "--state-dir", daemon.stateDir] }).result;
  return { ...result, sent: daemon.received.find(({ method }) => method === "PUT")?.body };
}

const defaults = { timeout: 90_000_000_000, "dry-run": false };

describe.concurrent("the cluster's configuration", () => {
  test("'k8s get' prints a key", async () => {
    expect(await run(routes, "get", "dns.cluster-domain")).toMatchObject({ code: 0, stdout: "a.local\n", stderr: "" });
    const unknown = { code: 1, stdout: "", stderr: 'Error: Unknown config key "dns.x".\n' };
    expect(await run(routes, "get", "dns.x")).toMatchObject(unknown);
  });

  test("'k8s set' sends all options in one request", async () => {
    expect(await run(routes, "set", "dns.cluster-domain=b.local", "cloud-provider=external")).toEqual({
      code: 0,
      stdout: "Configuration updated.\n",
      stderr: "",
      sent: { config: { dns: { "cluster-domain": "b.local" }, "cloud-provider": "external" }, ...defaults },
    });
  });

  test("'k8s set' sends edits of arguments and --force, and prints the warnings", async () => {
    const warned: Routes = { ...routes, [put]: (_request, answer) => sendSync(answer, { warnings: ["Take care."] }) };
    const options = ["args.kube-apiserver+=--a=b --c", "args.kube-proxy-=--v", "--force"];
    const edits = [
      { component: "kube-apiserver", action: "add", arguments: "--a=b --c" },
      { component: "kube-proxy", action: "remove", arguments: "--v" },
    ];
    expect(await run(warned, "set", ...options)).toEqual({
      code: 0,
      stdout: "Configuration updated.\n",
      stderr: "Warning: Take care.\n",
      sent: { config: {}, "argument-edits": edits, force: true, ...defaults },
    });
    expect((await run(routes, "set", "args.kubelet=--v=4")).stderr).toContain("write args.kubelet+= to add arguments");
  });

  test("'k8s set' sends nothing when an option is invalid", async () => {
    expect(await run(routes, "set", "dns.enabled=true", "dns.on=true")).toEqual({
      code: 1,
      stdout: "",
      stderr: 'Error: Invalid option "dns.on=true".\n\nThe error was: unknown option key "dns.on"\n',
      sent: undefined,
    });
    const { code, stderr } = await run(routes, "set");
    expect([code, stderr]).toEqual([
      1,
      expect.stringContaining("Error: requires at least 1 arg(s), only received 0\n"),
    ]);
  });

  test("'k8s enable' and 'k8s disable' switch features", async () => {
    expect(await run(routes, "enable", "network", "dns")).toEqual({
      code: 0,
      stdout: "network, dns enabled.\n\n",
      stderr: "Enabling network, dns on the cluster. This may take a few seconds, please wait.\n",
      sent: {
        config: { network: { enabled: true, "kube-proxy-enabled": false }, dns: { enabled: true } },
        ...defaults,
      },
    });
    expect(await run(routes, "disable", "network", "--output-format", "json")).toEqual({
      code: 0,
      stdout: '{\n  "features": [\n    "network"\n  ]\n}\n',
      stderr: "Disabling network from the cluster. This may take a few seconds, please wait.\n",
      sent: { config: { network: { enabled: false } }, ...defaults },
    });
    expect(await run(routes, "enable", "dsn")).toMatchObject({
      code: 1,
      stderr:
        'Error: Cannot enable "dsn", must be one of: network, dns, gateway, ingress, local-storage, load-balancer\n',
      sent: undefined,
    });
  });

  test("'k8s enable' takes the names of MicroK8s' add-ons", async () => {
    const { stdout, sent } = await run(routes, "enable", "hostpath-storage", "metallb:10.0.0.5-10.0.0.9,fd00::/120");
    expect([stdout, sent]).toEqual([
      "local-storage, load-balancer enabled.\n\n",
      {
        config: {
          "local-storage": { enabled: true },
          "load-balancer": { enabled: true, cidrs: ["10.0.0.5-10.0.0.9", "fd00::/120"] },
        },
        ...defaults,
      },
    ]);
    expect((await run(routes, "enable", "rook-ceph")).stderr).toContain("run 'k8s connect-external-ceph'");
  });

  test.each([
    [["set", "dns.enabled=true"], "Failed to apply requested cluster configuration changes."],
    [["enable", "dns"], "Failed to enable dns on the cluster."],
    [["disable", "dns"], "Failed to disable dns from the cluster."],
  ])("%j reports why it failed", async (args, what) => {
    const { code, stderr } = await run(refused, ...args);
    expect(code).toBe(1);
    expect(stderr).toContain(`Error: ${what}\n\nThe error was: `);
    expect(stderr).toContain("that cannot be\n");
  });

  test("--dry-run shows the changes", async () => {
    const answer = {
      changes: [
        { key: "dns.cluster-domain", old: "a.local", new: "b.local" },
        { key: "cloud-provider", new: "" },
      ],
      effects: [{ node: "n1", files: ["/var/snap/k8s/common/args/kubelet"], services: ["kubelet"] }],
    };
    const dry: Routes = { ...routes, [put]: (_request, response) => sendSync(response, answer) };
    expect(await run(dry, "set", "dns.cluster-domain=b.local", "cloud-provider=", "--dry-run")).toMatchObject({
      code: 0,
      stdout: `dns.cluster-domain: a.local -> b.local
cloud-provider: not set -> ""

n1:
  file /var/snap/k8s/common/args/kubelet
  service kubelet
`,
      sent: { "dry-run": true },
    });
    const { stdout } = await run(dry, "enable", "dns", "--dry-run", "--output-format", "json");
    expect(JSON.parse(stdout)).toEqual(answer);
  });
});
