import { describe, expect, test } from "vitest";
import { bootstrap } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import { exec } from "../../hosts/exec.ts";
import { keyFile, restore, save } from "../backup/snapshots.ts";
import { createPostgresNodes } from "../datastore/postgres/nodes.ts";
import { canary, createCanary, expectEncrypted, expectReadable, secrets } from "./canary.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

describe.skipIf(reason !== undefined)("the Secrets of a new cluster on PostgreSQL", () => {
  test("are in no file of the server, also after a rotation, and a snapshot brings them back after the last node has left", async () => {
    await using nodes = await createPostgresNodes(1, []);
    const [host] = nodes.hosts;
    if (host === undefined) throw new Error("no host");
    await bootstrap(host, await nodes.config());
    await createCanary(host, "canary");
    const first = await expectEncrypted(host, "canary");
    await secrets(host, "rotate");
    expect(await expectEncrypted(host, "canary")).not.toBe(first);
    const filesWith = async (text: string): Promise<string> =>
      (await exec("sh", ["-c", 'grep -rlsF -D skip "$0" "$1" || true', text, nodes.postgres.folder])).stdout;
    expect(await filesWith("/registry/secrets/default/canary")).not.toBe("");
    expect(await filesWith(canary)).toBe("");

    await host.run("k8s", "snapshot", "key", "--out", keyFile, "--replace");
    const snapshot = await save(host);
    expect((await host.tryRun(["k8s", "leave"])).stderr).toContain("deletes the key of its encrypted Secrets");
    await host.run("k8s", "leave", "--force");
    await restore(host, snapshot);
    await expectReadable(host, "canary");
  });
});
