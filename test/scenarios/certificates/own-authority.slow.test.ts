import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { stringify } from "yaml";
import { becomesReady, bootstrap, k8s, kubectl } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Host } from "../../hosts/types.ts";
import { createNode } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const newKey = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes";
const makeAuthorities = `openssl req -x509 ${newKey} -keyout root.key -out root.crt -subj /CN=root -days 900
printf 'basicConstraints=critical,CA:true\\nkeyUsage=keyCertSign,digitalSignature\\n' >ca.ext
openssl req ${newKey} -keyout ca.key -subj /CN=intermediate |
  openssl x509 -req -CA root.crt -CAkey root.key -days 800 -extfile ca.ext -out ca.crt`;

describe.skipIf(reason !== undefined)("a cluster with an intermediate CA of its owner", () => {
  let host: Host;
  const shell = async (script: string) => (await host.run("sh", "-ec", `cd /root; ${script}`)).stdout;

  beforeAll(async () => {
    host = await createNode({ staged: await stagedForTests(), name: "n1" });
    await shell(makeAuthorities);
    const authority = { "ca-crt": await shell("cat ca.crt root.crt"), "ca-key": await shell("cat ca.key") };
    await bootstrap(host, stringify({ ...authority, "cluster-config": { network: { enabled: true } } }));
    await becomesReady(host);
  });
  afterAll(() => host?.[Symbol.asyncDispose]());

  /** The serial number of kube-apiserver's certificate, for a client that knows only the root. */
  const served = () =>
    shell(
      "openssl s_client -connect 127.0.0.1:6443 -CAfile root.crt -verify_return_error </dev/null | openssl x509 -noout -serial",
    );

  test("serves a certificate that this CA has signed for a request of the node", async () => {
    expect(await served()).toMatch(/^serial=/);
    const certificate = await shell(`echo extendedKeyUsage=serverAuth >server.ext
      k8s certs csr apiserver | openssl x509 -req -CA ca.crt -CAkey ca.key -days 90 -set_serial 77 -copy_extensions copy -extfile server.ext
      cat ca.crt`);
    const stdin = stringify({ "apiserver-crt": certificate });
    expect(await k8s(host, ["refresh-certs", "--external-certificates", "-"], { stdin })).toMatchObject({
      exitCode: 0,
      stderr: "",
    });
    await expect.poll(served, { interval: 1_000 }).toBe("serial=4D\n");
    await becomesReady(host);
  });

  test("signs an approved request of a node for its own names, and tells why it refuses others", async () => {
    const ask = async (name: string, dns: string) => {
      const subject = `-subj /O=system:nodes/CN=system:node:n1 -addext subjectAltName=DNS:${dns}`;
      const request = await shell(`openssl req ${newKey} -keyout ${name}.key ${subject}`);
      const spec = {
        request: btoa(request),
        signerName: "k8sd.io/kubelet-serving",
        usages: ["digital signature", "key encipherment", "server auth"],
      };
      const object = {
        apiVersion: "certificates.k8s.io/v1",
        kind: "CertificateSigningRequest",
        metadata: { name },
        spec,
      };
      await host.writeFile("/root/request.json", JSON.stringify(object));
      await kubectl(
        host,
        "--kubeconfig=/etc/kubernetes/kubelet.conf",
        "create",
        "--validate=false",
        "-f",
        "/root/request.json",
      );
      await kubectl(host, "certificate", "approve", name);
    };
    await ask("foreign", "kubernetes");
    await ask("own", "n1");
    await expect
      .poll(() => shell("k8s certs requests"), { interval: 2_000 })
      .toMatch(/\nforeign .* refused: .*kubernetes.*\nown .* signed\n/);
  });

  test("renews certificates while kube-apiserver is down", async () => {
    await shell("systemctl kill --signal=STOP k8s-kube-apiserver; rm /etc/kubernetes/pki/kubelet.crt");
    const verified = () => shell("openssl verify -CAfile root.crt -untrusted ca.crt /etc/kubernetes/pki/kubelet.crt");
    await expect.poll(verified, { timeout: 180_000, interval: 2_000 }).toContain("OK");
  });
});
