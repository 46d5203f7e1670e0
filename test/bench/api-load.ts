import { Agent, type RequestOptions, request } from "node:http";
import { request as requestTls, Agent as TlsAgent } from "node:https";
import { loadNodeKey } from "@k8sd/k8sd/core/node/key.ts";
import { daemonSocket } from "../node.ts";

/**
 * Runs in a test host. Reads the cluster's status again and again, and prints the rates as JSON. Usage: node -C source api-load.ts
 * ADDRESS CLIENTS SECONDS
 */
export interface ApiRates {
  readonly socket: Rate;
  readonly tls: Rate;
}

interface Rate {
  readonly perSecond: number;
  readonly p99: number;
}

async function measure(clients: number, seconds: number, ask: () => Promise<void>): Promise<Rate> {
  const times: number[] = [];
  const run = async (until: number): Promise<void> => {
    while (performance.now() < until) {
      const start = performance.now();
      await ask();
      times.push(performance.now() - start);
    }
  };
  const all = (length: number) => Promise.all(Array.from({ length: clients }, () => run(performance.now() + length)));
  // The first requests compile the code.
  await all(2_000);
  times.length = 0;
  await all(seconds * 1_000);
  times.sort((a, b) => a - b);
  return { perSecond: times.length / seconds, p99: times[Math.floor(times.length * 0.99)] ?? Number.NaN };
}

function ask(send: typeof request, options: RequestOptions): Promise<void> {
  return new Promise((resolve, reject) => {
    const outgoing = send({ ...options, path: "/1.0/k8sd/cluster" }, (answer) => {
      answer.resume().on("error", reject);
      answer.on("end", () =>
        answer.statusCode === 200 ? resolve() : reject(new Error(`k8sd answers with status ${answer.statusCode}`)),
      );
    });
    outgoing.on("error", reject).end();
  });
}

const [address = "", clients = 16, seconds = 10] = process.argv
  .slice(2)
  .map((text, at) => (at === 0 ? text : Number(text)));
const many = { keepAlive: true, maxSockets: Number(clients) };
const { certificate, key } = (await loadNodeKey(daemonSocket.replace("control.socket", "node.key"))).certificate(
  "bench",
);
const onSocket = { socketPath: daemonSocket, agent: new Agent(many) };
const secure = new TlsAgent({ ...many, cert: certificate, key, rejectUnauthorized: false });
const overTls = { host: String(address), port: 6400, agent: secure };
const rates: ApiRates = {
  socket: await measure(Number(clients), Number(seconds), () => ask(request, onSocket)),
  tls: await measure(Number(clients), Number(seconds), () => ask(requestTls, overTls)),
};
console.log(JSON.stringify(rates));
process.exit(0);
