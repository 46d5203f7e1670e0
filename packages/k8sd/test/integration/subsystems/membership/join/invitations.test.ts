import { mkdtempDisposable, writeFile } from "node:fs/promises";
import { createServer } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { AppError } from "@k8sd/lib/app-error.ts";
import { proveToken, tokenHash } from "@k8sd/lib/token-proof.ts";
import { pino } from "pino";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { createFakeDaemon, sendError, sendSync } from "../../../../../../cli/test/support/fake-daemon.ts";
import { runInProcess } from "../../../../../../cli/test/support/in-process.ts";
import { decodeJoinToken } from "../../../../../src/core/ledger/join-token.ts";
import { createInvitationRest } from "../../../../../src/subsystems/membership/add-node/rest.ts";
import { call, fingerprint, keyPair } from "../../../core/http/fixtures.ts";
import { aGuest, asRoot, signal } from "./clients.ts";
import { bootstrap, createNode, freePort, membersOf, type TestNode } from "./nodes.ts";

let founder: TestNode;
let port: string;
let files: Awaited<ReturnType<typeof mkdtempDisposable>>;
let nodeFile: string;
beforeAll(async () => {
  founder = await createNode("n1");
  await bootstrap(founder);
  port = String(await freePort());
  files = await mkdtempDisposable(join(tmpdir(), "invitations-"));
  nodeFile = join(files.path, "node.yaml");
  await writeFile(nodeFile, "disable-system-tuning: true\n");
});
afterAll(async () => {
  await founder[Symbol.asyncDispose]();
  await files.remove();
});

const k8s = (node: TestNode, ...args: readonly string[]) => runInProcess([...args, "--state-dir", node.paths.state]);

async function addNode(...args: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await k8s(founder, "add-node", "--port", port, ...args);
  expect([code, stderr]).toEqual([0, ""]);
  return stdout;
}

/** Runs a printed command on a node. The tests' nodes share a machine, so each needs its address. */
const run = (node: TestNode, command: string, ...more: readonly string[]) =>
  k8s(
    node,
    ...command.trim().split(" ").slice(1),
    ...more,
    "--name",
    node.name,
    "--address",
    node.address,
    "--file",
    nodeFile,
  );

const ask = (version: string, body: object) =>
  call(`127.0.0.1:${port}`, "POST", `/cluster/api/${version}/join`, { body });
const joinTokenOf = async (version: string, body: object) => {
  const { status, text } = await ask(version, body);
  expect(status, text).toBe(200);
  return decodeJoinToken(JSON.parse(text).join_token);
};
const isOpen = () =>
  call(`127.0.0.1:${port}`, "GET", "/health").then(
    ({ text }) => JSON.parse(text).status === "OK",
    () => false,
  );

describe("a token of 'k8s add-node'", () => {
  test("lets one machine join with the printed command, which closes the port", async () => {
    expect(await isOpen()).toBe(false);
    const [command = ""] = (await addNode())
      .split("\n")
      .filter((line) => line.startsWith("k8s join") && line.endsWith("--worker"));
    await using worker = await createNode("w1");
    await using other = await createNode("w2");
    expect(await run(worker, command)).toMatchObject({
      code: 0,
      stdout: "Contacting cluster at 127.0.0.1\nSuccessfully joined the cluster.\n",
    });
    expect(await membersOf(founder)).toMatchObject({ w1: "active" });
    const late = await run(other, command);
    expect([late.code, late.stderr]).toEqual([
      expect.toBeOneOf([1, 6]),
      expect.stringMatching(/Invalid token|Cannot reach/),
    ]);
    await expect.poll(isOpen, { timeout: 30_000 }).toBe(false);
  });

  test("works for a failed node again, and for no other", async () => {
    const token = (await addNode("--format", "token")).trim();
    const first = await joinTokenOf("v2.0", { token, hostname: "W5", worker: "as-worker" });
    const again = await joinTokenOf("v2.0", { token, hostname: "w5", worker: true });
    expect([first.role, again.role]).toEqual(["worker", "worker"]);
    expect(await ask("v2.0", { token, hostname: "w6", worker: true })).toMatchObject({ status: 500 });
    expect(await ask("v2.0", { token, hostname: "w5" })).toMatchObject({ status: 500 });
  });

  test("takes the join tokens that machines got with it along when it is revoked", async () => {
    const token = (await addNode("--format", "token", "--token-ttl", "600")).trim();
    const { text } = await ask("v2.0", { token, hostname: "w7", worker: true });
    const [invited, other] = [await aGuest(founder, "w7", JSON.parse(text).join_token), await aGuest(founder, "w8")];
    await asRoot(founder, "DELETE", "/1.0/k8sd/cluster/invitations");
    await expect(invited.reserve()).rejects.toThrow("the token was revoked");
    await other.reserve();
    await other.link.advance("release", signal());
  });

  test("with a lifetime works for many machines, also after a restart of k8sd", async () => {
    const token = "a-token-of-my-own-with-more-than-32-characters";
    const urls = JSON.parse(await addNode("--token", token, "--token-ttl", "600", "--format", "json"));
    expect(urls).toMatchObject({ token: expect.stringMatching(`^${token}/[0-9a-f]{12}$`) });
    expect(urls.urls[0]).toBe(`127.0.0.1:${port}/${urls.token}`);
    await founder.stop();
    expect(await isOpen()).toBe(false);
    await founder.start();
    await expect.poll(isOpen).toBe(true);
    expect(await joinTokenOf("v2.0", { token, hostname: "n2", worker: false })).toMatchObject({
      role: "control-plane",
    });
    expect(await joinTokenOf("v1.0", { token, hostname: "w7", callback: "x" })).toMatchObject({ role: "worker" });
    expect(JSON.parse((await ask("v2.0", { token: `${token}x`, hostname: "w8" })).text)).toEqual({
      error: "Invalid token. Create a new one with 'k8s add-node' on a control plane.",
    });
    await addNode("--revoke");
    expect(await isOpen()).toBe(false);
  });

  test("ends 'k8s join' with the exit codes of MicroK8s", async () => {
    const connection = `127.0.0.1:${port}/${(await addNode("--format", "token-check")).trim()}`;
    const [address = "", token = "", check = ""] = connection.split("/");
    await using node = await createNode("w9");
    const codeOf = async (text: string) => (await run(node, `k8s join ${text} --worker`)).code;
    expect(await codeOf(`${address}/short`)).toBe(1);
    expect(await codeOf(`${address}/${token}/${check.replace(/^./, (digit) => (digit === "0" ? "1" : "0"))}`)).toBe(4);
    expect(await codeOf(`${address}/${token.replace(/^./, "x")}/${check}`)).toBe(6);
    expect(await codeOf(`localhost:${port}/${token.replace(/^./, "x")}`)).toBe(6);
    await addNode("--revoke");
    expect(await codeOf(connection)).toBe(1);
  });

  test("is not told to another server, whose answer is not believed", async () => {
    const bodies: string[] = [];
    const server = createServer(keyPair("other"), async (request, response) => {
      for await (const chunk of request) bodies.push(String(chunk));
      response.end(JSON.stringify({ join_token: "x", proof: "0".repeat(64) }));
    });
    await new Promise<void>((resolve) => server.listen(Number(port), "127.0.0.1", resolve));
    await using node = await createNode("w10");
    const token = "b".repeat(32);
    const { code, stderr } = await run(node, `k8s join 127.0.0.1:${port}/${token} --worker`);
    expect([code, stderr]).toEqual([4, expect.stringContaining("does not know the token")]);
    expect(bodies.join("")).toContain('"hostname":"w10"');
    expect(bodies.join("")).not.toContain(token);
    await new Promise((resolve) => server.close(resolve));
  });
});

describe("k8s launch", () => {
  /** Answers as a machine without a cluster, and only records what it is asked to do. */
  const freshMachine = () =>
    createFakeDaemon({
      "GET /1.0/k8sd/node": (_request, answer) => sendError(answer, 503, "Database is not yet initialized"),
      "POST /1.0/k8sd/cluster": (_request, answer) => sendSync(answer, { name: "n1", address: "10.0.0.1:6400" }),
      "POST /1.0/k8sd/cluster/invitations": (_request, answer) => sendSync(answer, {}),
      "POST /1.0/k8sd/cluster/join": (_request, answer) => sendSync(answer, {}),
    });
  const token = "a-token-that-all-machines-know-from-the-start";

  test("creates a cluster, and lets the machines join that know its token", async () => {
    await using machine = await freshMachine();
    const launch = `version: 0.1.0\npersistentClusterToken: ${token}\nextraSANs: [k8s.example]`;
    expect(await runInProcess(["launch", "-", "--state-dir", machine.stateDir], 0, launch)).toMatchObject({ code: 0 });
    expect(machine.received.map(({ body }) => body)).toContainEqual(
      expect.objectContaining({ name: "node-a", config: expect.objectContaining({ "extra-sans": ["k8s.example"] }) }),
    );
    expect(machine.received.at(-1)?.body).toEqual({ token, ttl: 315_360_000_000_000_000, port: 25_000 });
  });

  test("creates a token for workers", async () => {
    await using machine = await freshMachine();
    const launch = `persistentWorkerToken: ${token}`;
    expect(await runInProcess(["launch", "-", "--state-dir", machine.stateDir], 0, launch)).toMatchObject({ code: 0 });
    expect(machine.received.at(-1)?.body).toMatchObject({ token, "workers-only": true });
  });

  test("joins no control plane with a token for workers", async () => {
    await using machine = await freshMachine();
    expect(await addNode("--worker", "--token", token, "--token-ttl", "600")).not.toMatch(/k8s join \S+\n/);
    const launch = (worker: string) =>
      runInProcess(
        ["launch", "-", "--state-dir", machine.stateDir],
        0,
        `join: { url: "127.0.0.1:${port}/${token}", worker: ${worker} }`,
      );
    expect(await launch("no")).toMatchObject({ code: 6, stderr: expect.stringContaining("only for workers") });
    expect(await launch("yes")).toMatchObject({ code: 0 });
    expect(decodeJoinToken(Object(machine.received.at(-1)?.body).token).role).toBe("worker");
    await addNode("--revoke");
  });

  test("joins a cluster that starts later than this machine", async () => {
    await using machine = await freshMachine();
    const launch = `version: 0.2.0
join: { url: "127.0.0.1:${port}/${token}", worker: true }
extraKubeletArgs: { --max-pods: "50" }`;
    const launched = runInProcess(["launch", "-", "--state-dir", machine.stateDir], 0, launch);
    await expect.poll(() => machine.received.length).toBeGreaterThan(0);
    await addNode("--token", token, "--token-ttl", "600");
    expect(await launched).toMatchObject({ code: 0 });
    const order = Object(machine.received.at(-1)?.body);
    expect(decodeJoinToken(order.token).role).toBe("worker");
    expect(order.config).toBe('extra-node-kubelet-args:\n  --max-pods: "50"\n');
    await addNode("--revoke");
  });

  test("asks again when the cluster cannot answer at the moment", async () => {
    await using machine = await freshMachine();
    const pair = keyPair("n1");
    const failures = [new AppError("unavailable", "the cluster moves to etcd"), new DOMException("", "TimeoutError")];
    const welcome = async () => {
      const failure = failures.pop();
      if (failure !== undefined) throw failure;
      return { join_token: "x", proof: proveToken(tokenHash(token), fingerprint(pair.cert), ["joined", "x"]) };
    };
    const closing = new AbortController().signal;
    const server = createServer(pair, createInvitationRest({ welcome, log: pino({ level: "silent" }), closing }));
    await new Promise<void>((resolve) => server.listen(Number(port), "127.0.0.1", resolve));
    const launch = `join: { url: "127.0.0.1:${port}/${token}" }`;
    expect(await runInProcess(["launch", "-", "--state-dir", machine.stateDir], 0, launch)).toMatchObject({ code: 0 });
    expect(failures).toEqual([]);
    expect(machine.received.at(-1)?.body).toMatchObject({ token: "x" });
    await new Promise((resolve) => server.close(resolve));
  });
});
