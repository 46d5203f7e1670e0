import { describe, expect, test } from "vitest";
import { bootstrap } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import { exec } from "../../hosts/exec.ts";
import { createPostgresNodes } from "../datastore/postgres/nodes.ts";
import { canary, createCanary, expectEncrypted, secrets } from "./canary.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

describe.skipIf(reason !== undefined)("the Secrets of a new cluster on PostgreSQL", () => {
  test("are in no file of the server, also after a rotation", async () => {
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
  });
});
