import { readFile } from "node:fs/promises";
import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import { becomesReady, bootstrap, kubectl } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Host } from "../../hosts/types.ts";
import { createNode, createNodeNetwork, waitForDaemon } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { joins, joinToken } from "../membership/join/nodes.ts";
import { fieldOf, startPod } from "../membership/join/pods.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const args = "/var/snap/k8s/common/args";
const outside = "CONNECT registry.example:443";

describe.skipIf(reason !== undefined)("nodes with a proxy in their environment", () => {
  const stack = new AsyncDisposableStack();
  let founder: Host;
  let second: Host;
  let gateway: Host;
  let proxy: string;

  const sh = async (host: Host, script: string): Promise<string> => (await host.run("sh", "-ec", script)).stdout;
  const requests = async () => [...new Set((await gateway.journal("proxy")).match(/\b[A-Z]+ (http:|\S+:\d+)\S*$/gm))];
  const pids = () => sh(founder, "systemctl show -P MainPID k8s-kube-apiserver k8s-etcd k8s-containerd k8s-kubelet");
  const run = (name: string, image: string, nodeName: string) => {
    const overrides = JSON.stringify({ spec: { nodeName, imagePullSecrets: [{ name: "login" }] } });
    return kubectl(founder, "run", name, `--image=${image}`, "--image-pull-policy=Always", `--overrides=${overrides}`);
  };

  beforeAll(async () => {
    const staged = await stagedForTests();
    const network = stack.use(await createNodeNetwork(staged));
    const create = async (name: string) => stack.use(await createNode({ staged, network, name }));
    [founder, second, gateway] = [await create("n1"), await create("n2"), await create("gateway")];
    proxy = `http://${gateway.address}:3128`;
    for (const file of ["registry.ts", "forward-proxy.ts"]) {
      await gateway.writeFile(`/srv/${file}`, await readFile(new URL(file, import.meta.url)));
    }
    await sh(
      gateway,
      `systemctl stop k8sd; cd /srv; tar xf /var/snap/k8s/common/images/web.tar
      openssl req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=registry -addext subjectAltName=DNS:registry.example \
        -keyout tls.key -out tls.crt 2>&1
      systemd-run --unit registry /snap/k8s/current/bin/node /srv/registry.ts /srv 5000 me:secret
      systemd-run --unit proxy /snap/k8s/current/bin/node /srv/forward-proxy.ts 3128 5000`,
    );

    // The last variable makes Node.js use the others.
    const variables = `HTTPS_PROXY=${proxy} HTTP_PROXY=${proxy} NO_PROXY=localhost,127.0.0.1 NODE_USE_ENV_PROXY=1`;
    await founder.writeFile("/etc/systemd/system.conf.d/proxy.conf", `[Manager]\nDefaultEnvironment=${variables}\n`);
    await second.writeFile(`${args}/snap-env`, `https_proxy=${proxy}\nhttp_proxy=${proxy}\n`);
    for (const host of [founder, second]) {
      await host.writeFile("/etc/ssl/certs/ca-certificates.crt", await gateway.readFile("/srv/tls.crt"));
      await sh(host, "systemctl daemon-reexec; systemctl restart k8sd");
      await waitForDaemon(host);
    }
    await bootstrap(founder, "{ datastore-type: etcd, cluster-config: { network: { enabled: true } } }");
    await becomesReady(founder);
  });
  afterEach(({ task }) => {
    if (task.result?.state === "fail") for (const host of [founder, second, gateway]) host.markFailed();
  });
  afterAll(() => stack.disposeAsync());

  test("reach etcd, kubelet and the Pods of a node that joins later, without a restart", async () => {
    const before = await pids();
    await joins(second, "n2", await joinToken(founder, "n2"));
    await becomesReady(second);
    await startPod(founder, "web", "n2");
    await startPod(founder, "talker", "n1", "sh", "-c", "echo hello; sleep 3600");
    for (const host of [founder, second]) {
      expect(await kubectl(host, "logs", "talker")).toBe("hello\n");
      expect(await kubectl(host, "exec", "web", "--", "hostname")).toBe("web\n");
      const page = () => kubectl(host, "get", "--raw", "/api/v1/namespaces/default/pods/web:80/proxy/cgi-bin/hostname");
      await expect.poll(page, { timeout: 60_000 }).toBe("web\n");
    }
    expect(await pids()).toBe(before);
    expect(await requests()).toEqual([]);
  });

  test("call a webhook at its Service", async () => {
    await kubectl(founder, "expose", "pod", "web", "--port=443", "--target-port=80");
    const webhook = {
      name: "web.example.com",
      admissionReviewVersions: ["v1"],
      sideEffects: "None",
      clientConfig: { service: { namespace: "default", name: "web" } },
      objectSelector: { matchLabels: { run: "checked" } },
      rules: [{ apiGroups: [""], apiVersions: ["v1"], operations: ["CREATE"], resources: ["pods"] }],
    };
    const type = { apiVersion: "admissionregistration.k8s.io/v1", kind: "ValidatingWebhookConfiguration" };
    await founder.writeFile(
      "/root/hook.json",
      JSON.stringify({ ...type, metadata: { name: "web" }, webhooks: [webhook] }),
    );
    await kubectl(founder, "create", "--validate=false", "-f", "/root/hook.json");
    const create = () => kubectl(founder, "run", "checked", "--image=none", "--dry-run=server").catch(String);
    // The Pod has no TLS, so this error proves that it responded.
    await expect.poll(create, { timeout: 90_000 }).toMatch(/HTTP response to HTTPS client|not look like a TLS/);
    expect(await requests()).toEqual([]);
  });

  test("serve the command line in a shell with the proxy", async () => {
    const script = `export https_proxy=${proxy} http_proxy=${proxy} NODE_USE_ENV_PROXY=1
      k8s status >/dev/null; k8s kubectl get pod web -o name
      k8s config >/root/config; k8s kubectl --kubeconfig /root/config get pod web -o name`;
    expect(await sh(founder, script)).toBe("pod/web\npod/web\n");
    expect(await founder.readFile("/root/config")).toContain(`https://${founder.address}:`);
    expect(await requests()).toEqual([]);
  });

  test("pull from a registry at a Service's address directly", async () => {
    const service = await fieldOf(founder, "service", "web", ".spec.clusterIP");
    const login = ["--docker-server=registry.example", "--docker-username=me", "--docker-password=secret"];
    await kubectl(founder, "create", "secret", "docker-registry", "login", ...login);
    await run("inside", `${service}/web:1`, "n2");
    const message = () => fieldOf(founder, "pod", "inside", ".status.containerStatuses[0].state.waiting.message");
    await expect.poll(message, { timeout: 120_000 }).toMatch(/HTTP response to HTTPS client|not look like a TLS/);
    expect(await requests()).toEqual([]);
  });

  test("pull other images through the proxy, and trust the system's CAs", async () => {
    for (const node of ["n1", "n2"]) await run(`on-${node}`, "registry.example/web:1", node);
    await kubectl(founder, "wait", "pod/on-n1", "pod/on-n2", "--for=condition=Ready", "--timeout=110s");
    expect(await requests()).toEqual([outside]);
  });
});
