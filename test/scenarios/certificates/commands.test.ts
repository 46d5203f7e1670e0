import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { bootstrap, k8s } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Network } from "../../hosts/network.ts";
import type { Host } from "../../hosts/types.ts";
import { createNode, createNodeNetwork } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { etcdConfig, joins, joinToken } from "../membership/join/nodes.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const page = join(import.meta.dirname, "../../../docs/certificates.md");
const pki = "/etc/kubernetes/pki";

describe.skipIf(reason !== undefined)("the commands for certificates", () => {
  let network: Network | undefined;
  let hosts: readonly Host[] = [];
  const at = (index: number): Host => {
    const host = hosts[index];
    if (host === undefined) throw new Error("the host does not exist");
    return host;
  };

  beforeAll(async () => {
    const staged = await stagedForTests();
    const lan = await createNodeNetwork(staged);
    network = lan;
    hosts = await Promise.all([0, 1, 2, 3].map(() => createNode({ staged, network: lan, flags: ["--agent-only"] })));
    await bootstrap(at(0), etcdConfig);
    await joins(at(1), "n2", await joinToken(at(0), "n2"));
    await joins(at(2), "w1", await joinToken(at(0), "w1", "--worker"));
  });
  afterAll(async () => {
    for (const host of hosts) await host[Symbol.asyncDispose]();
    await network?.[Symbol.asyncDispose]();
  });

  const namesOf = async (host: Host): Promise<string> =>
    (await host.run("openssl", "x509", "-noout", "-ext", "subjectAltName", "-in", `${pki}/apiserver.crt`)).stdout;

  test("work as the manual says, and a name reaches all control planes, also later ones", async () => {
    const lines = (await readFile(page, "utf8")).split("\n");
    // Replacing the CAs takes an hour, and has a test of its own: rotation.slow.test.ts.
    const commands = lines.filter((line) => line.startsWith("sudo ") && !line.includes("certs rotate"));
    expect(commands.length).toBeGreaterThan(3);
    for (const command of commands) {
      const { exitCode, stdout, stderr } = await at(0).tryRun(["sh", "-c", command.replace("sudo ", "")]);
      expect(exitCode, `${command}\n${stderr}`).toBe(0);
      expect(stdout).toMatch(
        command.includes(" > ")
          ? /^$/
          : /^CERTIFICATE +EXPIRES|^Certificates have been successfully refreshed, and will expire at /,
      );
    }
    expect(await namesOf(at(0))).toContain("DNS:api.example.org");
    await expect.poll(() => namesOf(at(1))).toContain("DNS:api.example.org");
    await joins(at(3), "n3", await joinToken(at(0), "n3"));
    expect(await namesOf(at(3))).toContain("DNS:api.example.org");
  });

  test("refresh the certificates of a worker without an approval, and only the chosen ones", async () => {
    const worker = at(2);
    const files = [
      `${pki}/kubelet.crt`,
      `${pki}/kubelet.key`,
      `${pki}/kubelet-client.pem`,
      `${pki}/kube-proxy-client.pem`,
    ];
    const read = () => Promise.all(files.map((file) => worker.readFile(file)));
    const before = await read();
    const result = await k8s(worker, ["refresh-certs", "--expires-in", "1y", "--certificates", "kubelet.conf"]);
    expect(result.exitCode, result.stderr).toBe(0);
    const after = await read();
    expect(after.map((text, index) => text === before[index])).toEqual([true, true, false, true]);
    const status = await k8s(worker, ["certs-status"]);
    expect(status.stdout).toMatch(/^CERTIFICATE .*\nkubelet .*\nkubelet.conf .*\nproxy.conf .*yes\n$/);
    const foreign = await k8s(worker, ["refresh-certs", "--expires-in", "1y", "--extra-sans", "kubernetes"]);
    expect([foreign.exitCode, foreign.stderr]).toEqual([
      1,
      expect.stringContaining("cannot add names to the certificate of a worker: kubernetes"),
    ]);
  });

  test("take certificates of another CA only when they fit", async () => {
    const make = [
      "cd /root; openssl ecparam -name prime256v1 -genkey -noout -out k.pem",
      `openssl req -new -key k.pem -subj /CN=own | openssl x509 -req -CA ${pki}/ca.crt -CAkey ${pki}/ca.key -days 9 -extfile /root/ext -out c.pem`,
      "indent() { sed 's/^/  /' $1; }; { echo 'kubelet-crt: |'; indent c.pem; echo 'kubelet-key: |'; indent k.pem; } > own.yaml",
    ].join("\n");
    const update = async (names: string) => {
      await at(0).writeFile("/root/ext", `subjectAltName=${names}\nextendedKeyUsage=serverAuth\n`);
      await at(0).run("sh", "-ec", make);
      return k8s(at(0), ["refresh-certs", "--external-certificates", "/root/own.yaml"]);
    };
    const wrong = await update("DNS:other");
    expect([wrong.exitCode, wrong.stderr]).toEqual([1, expect.stringContaining(`it is not valid for ${at(0).name}`)]);
    const right = await update(`DNS:${at(0).name}`);
    expect([right.exitCode, right.stdout]).toEqual([0, "External certificates have been successfully updated.\n"]);
    expect(await at(0).readFile(`${pki}/kubelet.crt`)).toBe(await at(0).readFile("/root/c.pem"));
  });
});
