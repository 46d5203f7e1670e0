import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, readFile, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { afterEach, beforeEach, expect, test } from "vitest";
import { writeEndpoints } from "../../src/endpoints-file.ts";
import { dialProxy, startBackend } from "./servers.ts";

const entry = fileURLToPath(new URL("../../src/main.ts", import.meta.url));
let cleanup: AsyncDisposableStack;
let file: string;
beforeEach(async () => {
  cleanup = new AsyncDisposableStack();
  const folder = await mkdtemp(join(tmpdir(), "k8s-proxy-"));
  cleanup.defer(() => rm(folder, { recursive: true, force: true }));
  file = join(folder, "k8s-apiserver-proxy.json");
});
afterEach(() => cleanup.disposeAsync());

interface LogLine {
  readonly msg: string;
  readonly [field: string]: unknown;
}

async function start(...args: string[]) {
  const child = spawn(process.execPath, ["-C", "source", entry, ...args], { stdio: ["ignore", "pipe", "pipe"] });
  const lines: LogLine[] = [];
  let errors = "";
  createInterface({ input: child.stdout }).on("line", (line) => lines.push(JSON.parse(line)));
  child.stderr.on("data", (part) => {
    errors += part;
  });
  const exit = once(child, "exit").then(([code]) => ({ code: code as number | null, errors }));
  cleanup.defer(async () => {
    child.kill("SIGKILL");
    await exit;
  });
  const said = (msg: string) => lines.filter((line) => line.msg === msg);
  return { child, exit, said };
}

/** Starts the proxy with the endpoints file on a free port. */
async function startOnFile() {
  const program = await start(
    "--listen=127.0.0.1:0",
    `--endpoints=${file}`,
    "--kubeconfig=/none",
    "--refresh-interval=0",
  );
  await expect.poll(() => program.said("Serving").length, { timeout: 120_000 }).toBe(1);
  return { ...program, port: Number(program.said("Serving")[0]?.port) };
}
const backend = async (name: string) => cleanup.use(await startBackend(name));
/** Returns the name of the API server that a new connection reaches. */
async function reached(port: number): Promise<string> {
  try {
    const { name, socket } = await dialProxy(port);
    socket.destroy();
    return name;
  } catch {
    return "refused";
  }
}

test("writeEndpoints writes a private, sorted file, and only if it changes", async () => {
  await expect(writeEndpoints(file, ["10.0.0.2:6443", "10.0.0.1:6443"])).resolves.toBe("changed");
  expect(await readFile(file, "utf8")).toBe('{"endpoints":["10.0.0.1:6443","10.0.0.2:6443"]}\n');
  expect((await stat(file)).mode & 0o777).toBe(0o600);
  await expect(writeEndpoints(file, ["10.0.0.1:6443", "10.0.0.2:6443"])).resolves.toBe("unchanged");
  await expect(writeEndpoints(file, [])).rejects.toThrow("empty list of endpoints");
  await expect(writeEndpoints(file, ["cp1:6443"])).rejects.toThrow("is not ip:port");
  expect(await readFile(file, "utf8")).toContain("10.0.0.1:6443");
});

test("k8s-apiserver-proxy follows the endpoints file and keeps open connections", async () => {
  const [a, b] = [await backend("a"), await backend("b")];
  await writeEndpoints(file, [a.text]);
  const { port, said, child, exit } = await startOnFile();
  await expect.poll(() => reached(port)).toBe("a");
  const idle = await dialProxy(port);
  await writeEndpoints(file, [b.text]);
  await expect.poll(() => reached(port), { timeout: 120_000 }).toBe("b");
  expect(await idle.echo("not dropped")).toBe("not dropped");

  const problems = () => said("Invalid endpoints file, keeping the known endpoints").length;
  for (const invalid of ["", '{"endpoints":[]}', '{"endpoints":["b:1"]}']) {
    const before = problems();
    await writeFile(file, invalid);
    await expect.poll(problems, { timeout: 120_000 }).toBeGreaterThan(before);
    expect(await reached(port)).toBe("b");
  }
  await rm(file);
  await writeEndpoints(file, [a.text]);
  await expect.poll(() => reached(port), { timeout: 120_000 }).toBe("a");

  child.kill("SIGTERM");
  expect((await exit).code).toBe(0);
  expect(said("Stopping")[0]).toMatchObject({ accepted: expect.any(Number), dropped: 0 });
});

test("k8s-apiserver-proxy starts without an endpoints file, and never connects to itself", async () => {
  const a = await backend("a");
  const { port, said } = await startOnFile();
  expect(await reached(port)).toBe("refused");
  await writeEndpoints(file, [a.text, `127.0.0.1:${port}`]);
  await expect.poll(() => reached(port), { timeout: 120_000 }).toBe("a");
  await expect.poll(() => said("Ignored this proxy's own address in the endpoints file")).toHaveLength(1);
  await a.kill();
  expect(await reached(port)).toBe("refused");
});

test("k8s-apiserver-proxy exits with code 1 and a remedy if its port is taken", async () => {
  const a = await backend("a");
  const { exit } = await start(`--listen=127.0.0.1:${a.port}`, `--endpoints=${file}`);
  const { code, errors } = await exit;
  expect(code).toBe(1);
  expect(errors).toMatch(/^--listen: cannot listen on 127.0.0.1:\d+: the port is taken by another program/);
  expect(errors).toContain("ss -ltnp");
});
