import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { stringify } from "yaml";
import { webImage } from "../../../packaging/upstream/images/names.ts";
import { becomesReady, bootstrap, daemonState, k8s, kubectl, statusText } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import { scanHost } from "../../hosts/scan.ts";
import type { Host, HostSnapshot } from "../../hosts/types.ts";
import { createNode, waitForDaemon } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { featureMessages } from "./visitor.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const within = { timeout: 120_000, interval: 2_000 };
const network = "/etc/cni/net.d/01-k8sd.conflist";
const crdOf = (plural: string) => `${plural}.gateway.networking.k8s.io`;

describe.skipIf(reason !== undefined)("a node on which other tools take over CRDs and files", () => {
  let host: Host;
  let before: HostSnapshot;
  const crds = () => kubectl(host, "get", "crd", "-o", "jsonpath={.items[*].metadata.name}");
  const apply = async (object: object, ...flags: string[]) => {
    await host.writeFile("/tmp/object.json", JSON.stringify(object));
    await kubectl(host, "apply", "--validate=false", "-f", "/tmp/object.json", ...flags);
  };
  const restartDaemon = async () => {
    await host.run("systemctl", "restart", "k8sd");
    await waitForDaemon(host);
  };

  beforeAll(async () => {
    host = await createNode({ staged: await stagedForTests() });
    before = await host.snapshot();
    await bootstrap(host, stringify({ "cluster-config": { network: { enabled: true }, gateway: { enabled: true } } }));
    await becomesReady(host);
  });
  afterAll(() => host?.[Symbol.asyncDispose]());

  test("keeps their CRDs after a restart and after 'k8s disable', and names their owner", async () => {
    await expect.poll(() => featureMessages(host, "gateway"), within).toEqual(["enabled"]);
    const { items } = JSON.parse((await host.run("cat", "/snap/k8s/current/manifests/gateway-api.json")).stdout);
    const crd = (plural: string) =>
      items.find((item: { metadata: { name: string } }) => item.metadata.name === crdOf(plural));
    // Like the experimental channel, this CRD has a field that k8sd's lacks.
    const routes = crd("httproutes");
    for (const { schema } of routes.spec.versions)
      schema.openAPIV3Schema.properties.spec.properties.retry = { type: "integer" };
    await apply(routes, "--server-side", "--force-conflicts", "--field-manager=envoy");
    await apply(crd("referencegrants"));
    await kubectl(host, "label", "crd", crdOf("grpcroutes"), "team=web");
    const note = "enabled; uses the CRDs of envoy, kubectl-client-side-apply, which k8sd does not update or delete";
    await expect.poll(() => featureMessages(host, "gateway"), within).toEqual([note]);
    await apply({
      apiVersion: "gateway.networking.k8s.io/v1",
      kind: "HTTPRoute",
      metadata: { name: "mine" },
      spec: { retry: 3 },
    });

    // The CRD that returns shows that the new process has compared them.
    await host.run("systemctl", "stop", "k8sd");
    await kubectl(host, "delete", "crd", crdOf("tlsroutes"));
    await restartDaemon();
    await expect.poll(crds, within).toContain("tlsroutes");
    expect(await kubectl(host, "get", "httproute/mine", "-o", "jsonpath={.spec.retry}")).toBe("3");

    await kubectl(host, "delete", "httproute/mine");
    expect(await k8s(host, ["disable", "gateway"])).toMatchObject({ exitCode: 0 });
    await expect.poll(crds, within).toBe(`${crdOf("httproutes")} ${crdOf("referencegrants")}`);
  });

  test("keeps a chained CNI plugin, follows the MTU, and limits the bandwidth of a Pod", async () => {
    const chain = JSON.parse(await host.readFile(network));
    chain.plugins.push({ type: "tuning", mac: "c2:00:00:00:00:01" });
    await host.writeFile(network, JSON.stringify(chain));
    await host.run("ip", "link", "set", "eth0", "mtu", "1400");
    await restartDaemon();
    await expect.poll(() => host.readFile(network), within).toContain('"mtu": 1400');
    await becomesReady(host);
    const limit = "--annotations=kubernetes.io/ingress-bandwidth=1M";
    const quick = `--overrides=${JSON.stringify({ spec: { terminationGracePeriodSeconds: 1 } })}`;
    await kubectl(host, "run", "web", `--image=${webImage}`, "--image-pull-policy=IfNotPresent", limit, quick);
    await kubectl(host, "wait", "pod/web", "--for=condition=Ready", "--timeout=120s");
    const link = ["/sys/class/net/eth0/mtu", "/sys/class/net/eth0/address"];
    expect((await kubectl(host, "exec", "web", "--", "cat", ...link)).trim()).toBe("1400\nc2:00:00:00:00:01");
    expect((await host.run("tc", "qdisc")).stdout).toMatch(/tbf .* rate 1Mbit/);
    expect(await statusText(host)).not.toContain("changed by hand");
  });

  test("keeps only their files when it leaves, and names the directory", async () => {
    await host.writeFile("/etc/containerd/hosts.d/docker.io/hosts.toml", "");
    const { stdout } = await k8s(host, ["leave", "--force"]);
    expect(stdout).toContain("cannot delete: /etc/containerd.");
    await host.run("rm", "-r", "/etc/containerd/hosts.d", "/root/.kube");
    await host.run("rmdir", "/etc/containerd");
    const files = async () =>
      (await scanHost(host, before)).filter((line) => /\/(etc|opt|var\/l..)\//.test(line) && !daemonState.test(line));
    await expect.poll(files, within).toEqual([]);
  });
});
