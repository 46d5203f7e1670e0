import { createSocket } from "node:dgram";
import { Agent, createServer as createHttpServer, get } from "node:http";
import { connect, createServer, type Socket } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";

/** Runs in the network of a Pod, started by pod-traffic.ts. Prints a JSON object. */

const [task = "", address = "", name = ""] = process.argv.slice(2);
const seconds = 5;
const readyMs = 30_000;
const clients = 32;
const port = 7_000;

function percentile(values: readonly number[], part: number): number {
  const sorted = [...values].sort((a, b) => a - b);
  return sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * part))] ?? Number.NaN;
}

/** Repeats a call in parallel. */
async function load(call: (client: number) => Promise<void>): Promise<{ perSecond: number; p50: number; p99: number }> {
  const times: number[] = [];
  const end = performance.now() + seconds * 1_000;
  await Promise.all(
    Array.from({ length: clients }, async (_, client) => {
      while (performance.now() < end) {
        const began = performance.now();
        await call(client);
        times.push(performance.now() - began);
      }
    }),
  );
  return { perSecond: times.length / seconds, p50: percentile(times, 0.5), p99: percentile(times, 0.99) };
}

/** A question for the IPv4 addresses of a name. */
function question(id: number): Buffer {
  const labels = name.split(".").map((label) => Buffer.from(`${String.fromCharCode(label.length)}${label}`, "latin1"));
  const head = Buffer.from([id >> 8, id & 0xff, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0]);
  return Buffer.concat([head, ...labels, Buffer.from([0, 0, 1, 0, 1])]);
}

async function dns() {
  const sockets = Array.from({ length: clients }, () => createSocket("udp4"));
  const result = await load(async (client) => {
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const limit = setTimeout(() => reject(new Error("a query got no answer")), 5_000);
    sockets[client]?.once("message", (answer) => {
      const code = answer.readUInt8(3) & 15;
      if (code === 0) resolve();
      else reject(new Error(`a query was answered with code ${code}`));
    });
    sockets[client]?.send(question(client), 53, address);
    await promise;
    clearTimeout(limit);
  });
  for (const socket of sockets) socket.close();
  return result;
}

/** @throws unless the server answers with 200 */
async function request(agent: Agent): Promise<void> {
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  get(`http://${address}/`, { agent, headers: { host: name } }, (response) => {
    const { statusCode } = response;
    response.resume().on("end", () => (statusCode === 200 ? resolve() : reject(new Error(`answered ${statusCode}`))));
  }).on("error", reject);
  await promise;
}

async function http() {
  const agent = new Agent({ keepAlive: true, maxSockets: clients });
  // An ingress learns of its rules a moment after they were created.
  const end = performance.now() + readyMs;
  for (let isReady = false; !isReady && performance.now() < end; ) {
    isReady = await request(agent).then(
      () => true,
      () => sleep(100, false),
    );
  }
  const result = await load(() => request(agent));
  agent.destroy();
  return result;
}

async function connected(to: number): Promise<Socket> {
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  const socket = connect(to, address, resolve).on("error", reject).setNoDelay(true);
  await promise;
  return socket;
}

/** One byte there and back, one after the other; then as many bytes as possible in one connection. */
async function tcp() {
  const echo = await connected(port);
  const times: number[] = [];
  for (let count = 0; count < 5_000; count += 1) {
    const { promise, resolve } = Promise.withResolvers<void>();
    const began = performance.now();
    echo.once("data", () => resolve());
    echo.write("x");
    await promise;
    times.push(performance.now() - began);
  }
  echo.destroy();
  const sink = await connected(port + 1);
  const block = Buffer.alloc(256 * 1024);
  const began = performance.now();
  let sent = 0;
  while (performance.now() - began < seconds * 1_000) {
    const { promise, resolve } = Promise.withResolvers<void>();
    sink.write(block, () => resolve());
    await promise;
    sent += block.length;
  }
  const mebibytes = sent / 1024 / 1024 / ((performance.now() - began) / 1_000);
  sink.destroy();
  return { p50: percentile(times, 0.5), p99: percentile(times, 0.99), mebibytes };
}

function serve(): void {
  createHttpServer((_request, response) => response.end("hello\n")).listen(80);
  createServer((socket) =>
    socket
      .setNoDelay(true)
      .on("error", () => {})
      .pipe(socket),
  ).listen(port);
  createServer((socket) => socket.on("error", () => {}).resume()).listen(port + 1);
}

if (task === "serve") serve();
else {
  const tasks: Readonly<Record<string, () => Promise<object>>> = { dns, http, tcp };
  console.log(JSON.stringify(await tasks[task]?.()));
}
