import { createHash, randomBytes } from "node:crypto";
import type { Duplex } from "node:stream";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { sleep } from "@k8sd/lib/wait.ts";
import { afterEach, beforeEach, expect, test } from "vitest";
import { introduce, startNode, stateOf, type TestNode } from "./cluster.ts";

const soon = { timeout: 30_000, interval: 50 };
const signal = () => AbortSignal.timeout(30_000);

let relay: TestNode;
let worker: TestNode;
let homes: [TestNode, TestNode];
let serve: (pipe: Duplex) => void;

const all = () => [relay, worker, ...homes];
const as = (node: TestNode, nat: "behind" | "relay"): TestNode => ({ ...node, member: { ...node.member, nat } });
const seeAllAlive = () =>
  expect.poll(() => new Set(all().flatMap((a) => all().map((b) => stateOf(a, b)))), soon).toEqual(new Set(["alive"]));

beforeEach(async () => {
  const start = (author: boolean) => startNode({ author, onPipe: (pipe) => serve(pipe) });
  serve = (pipe) => pipe.on("error", () => {}).pipe(pipe);
  relay = as(await start(true), "relay");
  worker = await start(false);
  homes = [as(await start(false), "behind"), as(await start(false), "behind")];
  introduce(all());
  await seeAllAlive();
});
afterEach(() => Promise.all(all().map(({ mesh }) => mesh.stop())));

test("nodes behind NAT connect only to the relay, and all nodes know whether they are alive", async () => {
  const [home, other] = homes;
  const connections = async ({ mesh }: TestNode) =>
    (await mesh.report(signal())).flatMap(({ id, connected, problem }) => (connected || problem ? [id] : []));
  expect(await connections(home)).toEqual([relay.id]);
  expect(await connections(worker)).toEqual([relay.id]);
  expect([home.mesh.dialedAddress(relay.id), relay.mesh.dialedAddress(home.id)]).toEqual(["127.0.0.1", undefined]);

  await home.mesh.stop();
  await expect
    .poll(() => [relay, worker, other].map((node) => stateOf(node, home)), soon)
    .toEqual(Array(3).fill("dead"));
  expect((await relay.mesh.report(signal())).find(({ id }) => id === home.id)?.problem?.detail).toContain("NAT");
});

test("nodes behind NAT find a relay again that has left and returned", async () => {
  const { port } = relay.mesh;
  await relay.mesh.leave();
  await relay.mesh.stop();
  await expect.poll(() => homes.map((home) => stateOf(home, relay)), soon).toEqual(["left", "left"]);
  relay = as(await startNode({ author: true, like: relay, port }), "relay");
  introduce(all());
  await seeAllAlive();
});

test("a pipe carries more than its buffers hold to a slow reader, and ends in each direction", async () => {
  const digest = (data: Buffer) => createHash("sha256").update(data).digest("hex");
  const parts = Array.from({ length: 320 }, () => randomBytes(65_536));
  const source = Readable.from(parts);
  const pipe = await relay.mesh.openPipe(homes[0].id, signal());
  source.pipe(pipe);
  await sleep(1_000, signal());
  expect(source.readableEnded).toBe(false);
  expect(digest(await buffer(pipe))).toBe(digest(Buffer.concat(parts)));
});

test("only nodes behind NAT accept pipes", async () => {
  const answer = async (from: TestNode, to: TestNode) =>
    String(await buffer((await from.mesh.openPipe(to.id, signal())).end("hello")));
  expect(await answer(relay, homes[0])).toBe("hello");
  await expect(answer(relay, worker)).rejects.toThrow();
  await expect(answer(homes[0], relay)).rejects.toThrow();
});
