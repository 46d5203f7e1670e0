import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import { stringify } from "yaml";
import { becomesReady, bootstrap, k8s, kubectl } from "../../../expect-node.ts";
import { hostsUnavailable } from "../../../hosts/available.ts";
import type { Host, HostSnapshot } from "../../../hosts/types.ts";
import { createNode } from "../../../node.ts";
import { stagedForTests } from "../../../stage.ts";
import { expectClean, failedBootstrap } from "../../membership/failed-bootstrap/attempt.ts";
import { canary, createCanary, expectReadable } from "../../secrets/canary.ts";
import { externalEtcdConfig, externalEtcdctl, externalUrls, startExternalEtcd } from "./etcd-server.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const [url] = externalUrls;

describe.skipIf(reason !== undefined)("a node with an external etcd", () => {
  let host: Host;
  let before: HostSnapshot;
  let config: (more?: object) => string;
  beforeAll(async () => {
    host = await createNode({ staged: await stagedForTests() });
    const given = {
      "cluster-config": { network: { enabled: true } },
      ...externalEtcdConfig(await startExternalEtcd(host)),
    };
    config = (more = {}) => stringify({ ...given, ...more });
    before = await host.snapshot();
  });
  afterAll(() => host?.[Symbol.asyncDispose]());
  afterEach(({ task }) => {
    if (task.result?.state === "fail") host.markFailed();
  });
  const keys = async () =>
    Number(
      (await host.run(...externalEtcdctl, "get", "", "--prefix", "--count-only", "--write-out=fields")).stdout.match(
        /"Count" : (\d+)/,
      )?.[1],
    );

  test("rejects an unreachable server before changing anything", async () => {
    const { stderr } = await failedBootstrap(host, config({ "datastore-servers": [url, "https://127.0.0.1:12399"] }));
    expect(stderr).toMatch(/server https:\/\/127\.0\.0\.1:12399 cannot be used: .*ECONNREFUSED/);
    await expectClean(host, before);
  });

  test("deletes its keys from etcd after a failed bootstrap", async () => {
    await failedBootstrap(host, config({ "extra-node-kubelet-args": { "--no-such-flag": "x" } }));
    expect(await keys()).toBe(0);
    await expectClean(host, before);
  });

  test("runs Kubernetes with this etcd, and shows it in the status", async () => {
    await bootstrap(host, config());
    await becomesReady(host);
    const { stdout } = await k8s(host, ["status"]);
    expect(stdout).toMatch(/^datastore: +external$/m);
    await kubectl(host, "create", "configmap", "kept");
    expect(
      (await host.run(...externalEtcdctl, "get", "/registry/configmaps/default/kept", "--keys-only")).stdout,
    ).toContain("kept");
    const units = await host.run("systemctl", "list-units", "--state=active", "--plain", "--no-legend");
    expect(units.stdout).not.toMatch(/k8s[.-](etcd|k8s-datastore)/);
  });

  test("stores no Secret in plain text in the files of this etcd", async () => {
    await createCanary(host, "canary");
    await expectReadable(host, "canary");
    const key = "/registry/secrets/default/canary";
    const { stdout } = await host.run(...externalEtcdctl, "get", key, "--print-value-only");
    expect(stdout.slice(0, 64)).toContain("k8s:enc:secretbox:v1:");
    const search = (text: string) => host.tryRun(["grep", "-rlF", text, "/external-etcd/data"]);
    expect(await search(key)).toMatchObject({ exitCode: 0 });
    expect(await search(canary)).toMatchObject({ exitCode: 1, stdout: "" });
  });

  test("becomes ready again after an outage of etcd", async () => {
    await host.run("systemctl", "kill", "-s", "STOP", "external-etcd");
    const began = Date.now();
    await k8s(host, ["status"]);
    expect(Date.now() - began).toBeLessThan(10_000);
    await host.run("systemctl", "kill", "-s", "CONT", "external-etcd");
    await becomesReady(host);
  });
});
