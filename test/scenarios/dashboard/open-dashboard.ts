import { once } from "node:events";
import { createServer } from "node:net";
import { expect } from "vitest";
import { killGroup } from "../../hosts/exec.ts";
import type { Host } from "../../hosts/types.ts";
import { startChromium } from "./chromium.ts";

/** Runs `k8s dashboard` on a host, and opens its link in Chromium. */
export async function openDashboard(host: Host) {
  await using stack = new AsyncDisposableStack();
  const command = host.spawn(["k8s", "dashboard"]);
  let output = "";
  command.stdout.on("data", (piece) => {
    output += piece;
  });
  const link = /http:\/\/127\.0\.0\.1:(\d+)(\/\?token=\S+)/;
  await expect.poll(() => output).toMatch(link);
  const [, port, path] = link.exec(output) ?? [];
  const tunnel = stack.use(await openTunnel(host, Number(port)));
  const browser = stack.use(await startChromium());
  const page = await browser.newPage({ viewport: { width: 1280, height: 800 } });
  page.setDefaultTimeout(120_000);
  await page.goto(`http://127.0.0.1:${tunnel.port}${path}`);
  return Object.assign(stack.move(), { command, page });
}

/** Brings a port of the host to this machine, like an ssh tunnel. */
async function openTunnel(host: Host, port: number): Promise<Disposable & { readonly port: number }> {
  const server = createServer((socket) => {
    const child = host.spawn(["busybox", "nc", "127.0.0.1", String(port)]);
    const end = (): void => {
      socket.destroy();
      killGroup(child);
    };
    socket.on("error", end).on("close", end).pipe(child.stdin).on("error", end);
    child.on("exit", end).stdout.pipe(socket);
  });
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  const address = server.address();
  if (address === null || typeof address === "string") throw new Error("the tunnel has no port");
  return { port: address.port, [Symbol.dispose]: () => void server.close() };
}
