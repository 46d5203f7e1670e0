import { X509Certificate } from "node:crypto";
import { readFile, writeFile } from "node:fs/promises";
import { endpoints } from "@k8sd/api-types";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { parse, stringify } from "yaml";
import { hashOfSecret, idOfHash } from "../../../../../src/core/ledger/token-rules.ts";
import { createAudit } from "../../../../../src/core/node-db/audit.ts";
import { openNodeDb } from "../../../../../src/core/node-db/node-db.ts";
import { createCsr } from "../../../../../src/core/pki/csr.ts";
import { generateKey } from "../../../../../src/core/pki/keys.ts";
import { aGuest, asRoot, aWorker, signal } from "./clients.ts";
import { bootstrap, createNode, joinCluster, type TestNode, token } from "./nodes.ts";

let founder: TestNode;
beforeAll(async () => {
  founder = await createNode("n1");
  await bootstrap(founder);
});
afterAll(() => founder[Symbol.asyncDispose]());

function latestAudit() {
  using db = openNodeDb(founder.paths.nodeDb);
  return createAudit(db, Date.now).latest(1)[0];
}

describe("a worker's serving certificate", () => {
  test("has no loopback address, also when the worker claims one", async () => {
    const subject = { commonName: "system:node:s1", organization: "system:nodes" };
    const kubelet = createCsr(subject, { dns: [], ip: ["127.0.0.1"] }, generateKey());
    const addresses = ["192.0.2.1", "127.0.0.1", "::1"];
    const { pki } = await (await aGuest(founder, "s1")).reserve({ addresses, requests: { kubelet } });
    expect(new X509Certificate(pki["kubelet-crt"] ?? "").subjectAltName).toBe("DNS:s1, IP Address:192.0.2.1");
  });

  test("of an earlier release is not accepted as the API server, also by a worker of that release after its upgrade", async () => {
    await using node = await createNode("s2");
    expect((await joinCluster(node, await token(founder, { name: "", worker: true, ttl: 0 }))).json.error).toBe("");
    const files = [node.paths.kubeconfig.kubelet, node.paths.kubeconfig.proxy];
    const read = () => Promise.all(files.map(async (file) => parse(await readFile(file, "utf8"))));
    const written = await read();
    expect(written.map(({ clusters }) => clusters[0].cluster["tls-server-name"])).toEqual(["kubernetes", "kubernetes"]);
    await node.stop();
    for (const [at, document] of (await read()).entries()) {
      delete document.clusters[0].cluster["tls-server-name"];
      await writeFile(files[at] ?? "", stringify(document));
    }
    await node.start();
    await expect.poll(read, { timeout: 60_000 }).toEqual(written);
  });
});

describe("a worker", () => {
  test("cannot use the address of another node, in any spelling or as its name", async () => {
    await aWorker(founder, "a1", { addresses: ["192.0.2.11", "2001:db8::11"] });
    const member = await aWorker(founder, "a2");
    for (const address of ["192.0.2.11", "::ffff:192.0.2.11", "2001:DB8:0::11"]) {
      const addresses = [address];
      const move = { addresses, "k8sd-address": member.request["k8sd-address"], requests: {} };
      await expect((await aGuest(founder, "a3")).reserve({ addresses }), address).rejects.toThrow("address of a1");
      await expect(member.reserve({ addresses }), address).rejects.toThrow("address of a1");
      await expect(member.link.ask("moveMember", move, signal()), address).rejects.toThrow("address of a1");
      expect(latestAudit()).toMatchObject({ action: "member.move", outcome: expect.stringContaining("address of a1") });
    }
    await expect((await aGuest(founder, "192.0.2.11")).reserve()).rejects.toThrow("address of a1");
    await expect((await aGuest(founder, "10.152.183.1")).reserve()).rejects.toThrow("the API server uses 10.152.183.1");
  });

  test("is audited when it repeats its join with another address, and changes nothing with a revoked token", async () => {
    const member = await aWorker(founder, "r1");
    await member.reserve({ addresses: ["192.0.2.21"] });
    expect(latestAudit()).toMatchObject({ action: "member.move", outcome: "ok", details: { to: "192.0.2.21" } });
    const id = idOfHash(hashOfSecret(member.request.secret));
    await asRoot(founder, "DELETE", endpoints.revokeJoinToken.path.replace("{id}", id));
    await expect(member.reserve({ addresses: ["192.0.2.22"] })).rejects.toThrow("the token was revoked");
    expect(latestAudit()).toMatchObject({ action: "join-token.reserve", outcome: "the token was revoked" });
    const { members } = await member.link.members(signal());
    expect(members.find(({ name }) => name === "r1")?.addresses).toEqual(["192.0.2.21"]);
  });

  test.each([
    ["many", Object.fromEntries(Array.from({ length: 17 }, (_, at) => [`v${at}`, "1"]))],
    ["long", Object.fromEntries(Array.from({ length: 16 }, (_, at) => [`v${at}`, "\u0001".repeat(256)]))],
  ])("cannot record versions that are too %s for the mesh", async (name, versions) => {
    await expect((await aGuest(founder, name)).reserve({ versions })).rejects.toThrow('field "versions"');
  });
});
