import { readdir, readFile, writeFile } from "node:fs/promises";
import { connect, type Socket } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { connect as connectTls } from "node:tls";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { pino } from "pino";
import { expect, test } from "vitest";
import { seededRandom } from "../../../../lib/test/support/random.ts";
import { createRun } from "../../../src/core/host/run.ts";
import { collectReport } from "../../../src/subsystems/status/inspect/report.ts";
import { keyPair } from "../core/http/fixtures.ts";
import { bootstrap, createNode, membersOf, type TestNode } from "../subsystems/membership/join/nodes.ts";
import { createRandomRequests, type RandomRequest } from "./random-requests.ts";

/** Few in `npm test`. HACKING.md has the long run. */
const count = Number(process.env.K8SD_REQUESTS ?? 200);
const seed = Number(process.env.K8SD_SEED ?? 1);
const atOnce = 8;
/** Ends a run that hangs, also on a busy machine. */
const timeoutMs = 300_000 + 200 * count;

const stranger = keyPair("stranger");
/** Nothing that a client or a person gave to the node in confidence. */
const secrets = { sent: "sentcanary0123456789", node: "nodecanary0123456789", capi: "capicanary0123456789" };
const found = (content: string) => Object.values(secrets).filter((secret) => content.includes(secret));

test(
  "random requests neither stop nor change a node, and show no secret",
  async () => {
    const lines: string[] = [];
    const log = pino({ level: "debug" }, { write: (line) => void lines.push(line) });
    await using node = await createNode("n1", undefined, undefined, log);
    await bootstrap(node);
    await writeFile(node.paths.nodeToken, secrets.node);
    await node.call("POST", "/1.0/x/capi/set-auth-token", { token: secrets.capi });

    const before = await stateOf(node);
    const next = createRandomRequests(seededRandom(seed), secrets.sent);
    const sendMany = async (number: number): Promise<void> => {
      let left = number;
      const send = async (): Promise<void> => {
        while (left > 0) {
          left -= 1;
          const request = next();
          const answer = await exchange(node, request);
          const shown = JSON.stringify(request.text.slice(0, 1_000));
          // Node.js closes the connection without an answer when it cannot read the request's first line.
          expect(answer, shown).toMatch(/^(HTTP\/1\.1 [1-5]\d\d |$)/);
          expect(answer.includes('"error":"Internal Server Error'), `${shown}: ${answer}`).toBe(false);
          expect(found(answer), shown).toEqual([]);
        }
      };
      await Promise.all(Array.from({ length: atOnce }, send));
    };
    await sendMany(Math.ceil(count / 2));
    const used = usedMemory();
    await sendMany(Math.floor(count / 2));
    expect(usedMemory() - used).toBeLessThan(16 * 1024 * 1024);

    expect(await stateOf(node)).toEqual(before);
    expect(found(lines.join(""))).toEqual([]);
    const metrics = await node.call("GET", "/metrics");
    expect(metrics.text).toContain("k8sd_http_requests_total");
    expect(found(metrics.text)).toEqual([]);
    const host = { paths: node.paths, run: createRun({ PATH: process.env.PATH ?? "" }) };
    const options = { allNamespaces: false, logLines: 1_000, coreDumps: "/nonexistent" };
    const report = await collectReport(host, options, AbortSignal.timeout(120_000));
    expect(report.filter(({ text: content }) => found(content).length > 0).map(({ name }) => name)).toEqual([]);
  },
  timeoutMs,
);

/** The configuration, the members, and the arguments of all programs. */
async function stateOf(node: TestNode): Promise<unknown> {
  const { status, json } = await node.call("GET", "/1.0/k8sd/cluster/config");
  expect(status).toBe(200);
  const names = await readdir(node.paths.args);
  const files = names.map(async (name) => [name, await readFile(join(node.paths.args, name), "utf8").catch(() => "")]);
  return { config: json.metadata, members: await membersOf(node), files: await Promise.all(files) };
}

async function exchange(node: TestNode, { who, text: request }: RandomRequest): Promise<string> {
  const [host = "", port = ""] = node.address.split(":");
  const socket: Socket =
    who === "root"
      ? connect(node.paths.controlSocket)
      : connectTls({ host, port: Number(port), ...stranger, rejectUnauthorized: false });
  // Ends a request whose body is shorter than it says.
  socket.end(request);
  // A refused request is answered before it is read to its end, which resets the connection.
  return text(socket).catch(() => "");
}

/** Memory in use after a garbage collection. */
function usedMemory(): number {
  setFlagsFromString("--expose-gc");
  const collect = runInNewContext("gc") as () => void;
  collect();
  return process.memoryUsage().heapUsed;
}
