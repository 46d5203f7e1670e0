import { copyFile, readFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { limitedUser, startPostgres } from "../../../packages/datastore/test/proofs/support/postgres.ts";
import { becomesReady, bootstrap, k8s } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import { callDaemon, createNode, createNodeNetwork } from "../../node.ts";
import { knownOf, releasedFile, releases } from "../../released/known.ts";
import { stagedForTests } from "../../stage.ts";
import { members } from "../membership/join/nodes.ts";
import { epochOf } from "../recovery/three.ts";
import { expectSameNode, keptKey, openNode } from "./open.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const agentOnly = ["--agent-only"];

describe.skipIf(reason !== undefined).for(releases)("a control plane of %s, after an upgrade", (release) => {
  test("opens its PostgreSQL database", async () => {
    const staged = await stagedForTests();
    await using server = await startPostgres();
    const admin = (database: string) =>
      `postgres://k8s@localhost/${database}?host=${encodeURIComponent(server.folder)}`;
    await server.run(admin("postgres"), `CREATE ROLE ${limitedUser} LOGIN PASSWORD 'throwaway'`);
    await server.run(admin("postgres"), `CREATE DATABASE kept OWNER ${limitedUser}`);
    await server.run(admin("kept"), await readFile(releasedFile(release, "control-plane-postgres.sql"), "utf8"));
    await using network = await createNodeNetwork(staged);
    const binds = [{ from: server.folder, to: "/theirs" }];
    const options = { name: "n1", staged, network, binds, flags: agentOnly };
    await using host = await openNode(release, "control-plane-postgres", options);
    await becomesReady(host);
    await expectSameNode(host, await knownOf(release, "control-plane-postgres"));
    expect(await keptKey(host)).toBe("yes");
  });

  test("undoes a bootstrap that a power failure interrupted, and can repeat it", async () => {
    const staged = await stagedForTests();
    await using network = await createNodeNetwork(staged);
    await using host = await openNode(release, "control-plane-bootstrapping", {
      name: "n1",
      staged,
      network,
      flags: agentOnly,
    });
    const states = async () => {
      const { metadata } = await callDaemon(host, "GET", "/1.0/k8sd/operations");
      return (metadata as { operations: { state: string }[] }).operations.map(({ state }) => state);
    };
    await expect.poll(states, { timeout: 30_000 }).toEqual(["cancelled"]);
    await bootstrap(host);
    await becomesReady(host);
  });
});

describe.skipIf(reason !== undefined).for(releases)("a snapshot of %s", (release) => {
  test.for(["sqlite", "etcd"])("restores to %s on a machine without a cluster", async (engine) => {
    const staged = await stagedForTests();
    await using network = await createNodeNetwork(staged);
    await using host = await createNode({ name: "n1", staged, network, flags: agentOnly });
    for (const name of ["snapshot", "snapshot.key"])
      await copyFile(releasedFile(release, name), join(host.root, "root", name));
    const flags = ["--key-file", "/root/snapshot.key", "--engine", engine, "--yes"];
    const { exitCode, stderr } = await k8s(host, ["snapshot", "restore", "/root/snapshot", ...flags]);
    expect(exitCode, stderr).toBe(0);
    await becomesReady(host);
    expect(await keptKey(host)).toBe("yes");
    expect(await epochOf(host)).toBeGreaterThan(1);
    expect(await members(host)).toEqual({ n1: "active", w1: "active" });
  });
});
