import { createAuthority, issueFrom } from "@k8sd/k8sd/core/pki/certificate.ts";
import { generateKey, privateKeyPem, publicKeyOf } from "@k8sd/k8sd/core/pki/keys.ts";
import { noNames } from "@k8sd/k8sd/core/pki/name-encoding.ts";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { stringify } from "yaml";
import { bootstrap, k8s } from "../../expect-node.ts";
import { createFaultPoints, faultEnvironment } from "../../faults/points.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import { killGroup } from "../../hosts/exec.ts";
import type { Network } from "../../hosts/network.ts";
import type { Host } from "../../hosts/types.ts";
import { createNode, createNodeNetwork, waitForDaemon } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { joins, joinToken } from "../membership/join/nodes.ts";
import { openDashboard } from "./open-dashboard.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const dayMs = 86_400_000;

/** Certificates of a CA whose key the cluster does not have, so that k8sd cannot renew them. */
function createOwnCa() {
  const bornAt = new Date(Date.now() - 400 * dayMs);
  const template = { subject: { commonName: "own-ca" }, names: noNames, usages: "authority" } as const;
  const ca = createAuthority({ ...template, lifetimeMs: 3650 * dayMs, now: bornAt }, generateKey());
  const issue = (now: Date): Record<string, string> => {
    const key = generateKey();
    const subject = { commonName: "front-proxy-client" };
    const leaf = { subject, publicKey: publicKeyOf(key), names: noNames, usages: ["client"] } as const;
    return {
      "front-proxy-client-crt": issueFrom({ ...leaf, lifetimeMs: 365 * dayMs, now }, ca.issuer),
      "front-proxy-client-key": privateKeyPem(key),
    };
  };
  return { pem: ca.pem, issue };
}

describe.skipIf(reason !== undefined)("k8s dashboard in a browser", () => {
  let network: Network | undefined;
  let hosts: readonly Host[] = [];

  beforeAll(async () => {
    const staged = await stagedForTests();
    const lan = await createNodeNetwork(staged);
    network = lan;
    const options = { staged, network: lan, flags: ["--agent-only"], env: faultEnvironment };
    hosts = await Promise.all(["db-1", "web-1", "web-2"].map((name) => createNode({ ...options, name })));
  });
  afterAll(async () => {
    for (const host of hosts) await host[Symbol.asyncDispose]();
    await network?.[Symbol.asyncDispose]();
  });

  test("names a node that is off, an old certificate and an operation with their commands, until all is well", async () => {
    const [first, web1, web2] = hosts;
    if (first === undefined || web1 === undefined || web2 === undefined) throw new Error("a host is missing");
    const ca = createOwnCa();
    const old = ca.issue(new Date(Date.now() - 353 * dayMs));
    await bootstrap(first, stringify({ "datastore-type": "etcd", "front-proxy-ca-crt": ca.pem, ...old }));
    await joins(web1, "web-1", await joinToken(first, "web-1", "--worker"));
    await joins(web2, "web-2", await joinToken(first, "web-2", "--worker"));
    await first.run("k8s", "snapshot", "key", "--out", "/root/snapshots.key");

    await using dashboard = await openDashboard(first);
    const { command, page } = dashboard;
    await page.getByRole("heading", { name: "1 problem" }).waitFor();
    await page.getByRole("row", { name: "web-1" }).getByText("all", { exact: true }).waitFor();

    const points = createFaultPoints(first);
    await points.hold(1, "before-run");
    const snapshot = k8s(first, ["snapshot", "save"]);
    await web2.cutPower();
    const items = {
      "web-2": /^sudo k8s mesh$/,
      "Certificate front-proxy-client": /^sudo k8s certs csr front-proxy-client$/,
      snapshot: /^sudo k8s operations follow /,
    };
    for (const [subject, remedy] of Object.entries(items)) {
      const item = page.locator("#now li").filter({ has: page.getByText(subject, { exact: true }) });
      await item.waitFor();
      expect(await item.locator("code").textContent()).toMatch(remedy);
      const box = await item.boundingBox();
      expect((box?.y ?? Number.POSITIVE_INFINITY) + (box?.height ?? 0)).toBeLessThan(800);
    }
    await page.getByRole("heading", { name: "2 problems" }).waitFor();

    await points.clear();
    expect((await snapshot).exitCode).toBe(0);
    await web2.boot();
    await waitForDaemon(web2);
    await first.writeFile("/root/new.yaml", stringify(ca.issue(new Date())));
    await first.run("k8s", "refresh-certs", "--external-certificates", "/root/new.yaml");
    await page.getByRole("heading", { name: "All is well" }).waitFor();
    expect(await page.locator("#now li").count()).toBe(0);

    killGroup(command, "SIGINT");
    await page.locator("#connection").getByText("The connection is lost").waitFor();
  });
});
