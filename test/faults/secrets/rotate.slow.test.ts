import type { EncryptionPhase, SecretsStatus } from "@k8sd/api-types";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { bootstrap } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Host } from "../../hosts/types.ts";
import { callDaemon, createNode, createNodeNetwork, waitForDaemon } from "../../node.ts";
import { joins, joinToken } from "../../scenarios/membership/join/nodes.ts";
import {
  allowEncryption,
  createCanary,
  expectEncrypted,
  expectReadable,
  filesWith,
  withoutEncryption,
} from "../../scenarios/secrets/canary.ts";
import { stagedForTests } from "../../stage.ts";
import { kill } from "../victim.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const path = "/1.0/k8sd/secrets";
const soon = { timeout: 300_000, interval: 1_000 };

describe.skipIf(reason !== undefined)("three control planes whose k8sd is killed in each step", () => {
  const stack = new AsyncDisposableStack();
  let hosts: readonly [Host, Host, Host];
  let key = "";

  beforeAll(async () => {
    const staged = await stagedForTests();
    const network = stack.use(await createNodeNetwork(staged));
    const create = async (name: string) => stack.use(await createNode({ name, staged, network }));
    hosts = await Promise.all([create("n1"), create("n2"), create("n3")]);
    const [n1, n2] = hosts;
    await bootstrap(n1, `datastore-type: etcd\ncluster-config: { annotations: { ${withoutEncryption} } }\n`);
    await allowEncryption(n1);
    await createCanary(n1, "canary");
    await joins(n2, "n2", await joinToken(n1, "n2"));
  });
  afterAll(() => stack.disposeAsync());

  async function reach(phase: EncryptionPhase | "done"): Promise<void> {
    const look = async (): Promise<string> => {
      const { error, metadata } = await callDaemon(hosts[1], "GET", path);
      const status = metadata as SecretsStatus;
      return error || `${status.phase ?? "done"}: ${JSON.stringify(status["waiting-for"])}`;
    };
    await expect.poll(look, soon).toMatch(new RegExp(`^${phase}:`));
  }

  async function interrupt(phase: EncryptionPhase): Promise<void> {
    await reach(phase);
    await Promise.all(hosts.map((host) => kill(host, "k8sd")));
    await Promise.all(hosts.map(waitForDaemon));
  }

  /** Writes a Secret through one API server, and reads it and the first one through another. */
  async function expectServed(name: string, writer: Host, reader: Host): Promise<void> {
    await expect.poll(() => createCanary(writer, name), soon).toContain("created");
    for (const each of [name, "canary"]) await expectReadable(reader, each);
  }

  async function expectNewKey(): Promise<void> {
    await reach("done");
    const names: string[] = [];
    for (const host of hosts) names.push(await expectEncrypted(host, "canary"));
    expect(new Set(names).size).toBe(1);
    expect(names).not.toContain(key);
    key = names[0] ?? "";
  }

  test("encrypt their Secrets while the third one joins, and leave no plain text in etcd's files", async () => {
    const [n1, , n3] = hosts;
    expect(await filesWith(n1)).toContain(".wal");
    expect((await callDaemon(n1, "POST", path, { action: "enable" })).error).toBe("");
    await interrupt("read");
    await interrupt("write");
    await joins(n3, "n3", await joinToken(n1, "n3"));
    await expectServed("enable", n3, n1);
    await interrupt("rewrite");
    await interrupt("erase");
    await expectNewKey();
  });

  test("rotate the key, and serve all Secrets meanwhile", async () => {
    const [n1, n2, n3] = hosts;
    expect((await callDaemon(n1, "POST", path, { action: "rotate" })).error).toBe("");
    await interrupt("read");
    await expectServed("read", n1, n2);
    await interrupt("write");
    await kill(n3, "k8s-kube-apiserver");
    await expectServed("write", n2, n1);
    await interrupt("rewrite");
    await expectServed("rewrite", n3, n2);
    await expectNewKey();
  });
});
