import { readFile } from "node:fs/promises";
import { join } from "node:path";
import type { AuthorityRotation } from "@k8sd/api-types";
import { expect, test, vi } from "vitest";
import { pemDecode } from "../../../../../src/core/pki/pem.ts";
import { bootstrap, createNode, joinCluster, membersOf, type TestNode, token } from "../../membership/join/nodes.ts";

const path = "/1.0/k8sd/certificates/rotation";
const worker = { name: "", worker: true, ttl: 0 };

async function stateOf({ call }: TestNode): Promise<AuthorityRotation> {
  return (await call("GET", path)).json.metadata as AuthorityRotation;
}

test("a control plane and a worker that was off replace their CAs, and the datastore works", async () => {
  await using founder = await createNode("n1");
  await bootstrap(founder);
  await using away = await createNode("w1");
  expect((await joinCluster(away, await token(founder, worker))).json.error).toBe("");
  const authorities = async () =>
    Promise.all(
      [founder, away].map(async ({ paths }) =>
        pemDecode("CERTIFICATE", await readFile(join(paths.pki, "ca.crt"), "utf8")),
      ),
    );
  const [[old]] = (await authorities()) as [Buffer[]];
  await away.stop();
  expect((await founder.call("POST", path, {})).json.error).toBe("");
  const wait = { timeout: 200_000, interval: 500 };
  await vi.waitFor(
    async () => expect(await stateOf(founder)).toMatchObject({ phase: "trust", "waiting-for": ["w1"] }),
    wait,
  );
  await founder.stop();
  await founder.start();
  await away.start();
  await vi.waitFor(async () => expect(await stateOf(founder)).toHaveProperty("finish-from"), wait);
  expect((await founder.call("POST", path, { action: "finish" })).json.error).toContain("Pods may still use tokens");
  expect((await founder.call("POST", path, { action: "finish", force: true })).json.error).toBe("");
  await vi.waitFor(async () => expect((await stateOf(founder)).phase).toBe("none"), wait);
  const [ours, theirs] = await authorities();
  expect(ours).toHaveLength(1);
  expect(theirs).toEqual(ours);
  expect(ours).not.toContainEqual(old);
  await using later = await createNode("w2");
  expect((await joinCluster(later, await token(founder, worker))).json.error).toBe("");
  expect(await membersOf(founder)).toEqual({ n1: "active", w1: "active", w2: "active" });
});
