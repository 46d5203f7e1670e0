import { readFile } from "node:fs/promises";
import { createServer } from "node:http";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { routesOf } from "../support/answers.ts";
import { createFakeDaemon, type FakeDaemon, type Routes, sendError } from "../support/fake-daemon.ts";
import { startCli } from "../support/run-cli.ts";

const onWorker: Routes[string] = (_request, answer) => sendError(answer, 403, "this action is restricted on workers");

let daemon: FakeDaemon;
beforeAll(async () => {
  daemon = await createFakeDaemon({ ...routesOf(), "GET /1.0/k8sd/datastore": onWorker });
});
afterAll(() => daemon.close());

async function startDashboard(...args: string[]) {
  const cli = startCli({
    args: ["dashboard", ...args, "--state-dir", daemon.stateDir],
    env: { SSH_CONNECTION: "a 1 10.0.0.5 2222", USER: "ann" },
  });
  const link = await vi.waitFor(
    () => {
      const found = /http:\S+/.exec(cli.stdout())?.[0];
      if (found === undefined) throw new Error(`there is no link yet: ${cli.stdout()}${cli.stderr()}`);
      return found;
    },
    { timeout: 120_000 },
  );
  return { ...cli, link, origin: new URL(link).origin };
}

test("k8s dashboard serves the page and its views until Ctrl-C", async ({ onTestFinished }) => {
  const { link, origin, process: child, result, stdout } = await startDashboard();
  onTestFinished(() => void child.kill("SIGKILL"));
  const port = new URL(link).port;
  expect(stdout()).toContain(`ssh -N -L ${port}:127.0.0.1:${port} -p 2222 ann@10.0.0.5\n`);
  const entered = await fetch(link);
  const headers = { cookie: entered.headers.get("set-cookie")?.split(";")[0] ?? "" };
  expect((await fetch(link)).status).toBe(401);

  const page = await fetch(origin, { headers });
  const source = new URL("../../src/dashboard/page/index.html", import.meta.url);
  expect(await page.text()).toBe(await readFile(source, "utf8"));
  const asset = async (name: string) => (await fetch(`${origin}/assets/${name}`, { headers })).text();
  expect(await asset("uplot.js")).toContain("var uPlot=");
  expect(await asset("uplot.css")).toContain(".uplot");
  expect(await asset("uplot-license.txt")).toContain("MIT License");

  const events = await fetch(`${origin}/events`, { headers });
  const reader = events.body?.pipeThrough(new TextDecoderStream()).getReader();
  // On a busy machine, the first views do not have all answers yet.
  const expected = ['"node":"node-a"', '"subject":"w1"', "Control planes show this."];
  let text = "";
  const last = () => text.split("\n\n").at(-2) ?? "";
  while (!expected.every((each) => last().includes(each))) {
    const { done, value } = (await reader?.read()) ?? { done: true };
    if (done) throw new Error(`the views have ended: ${last()}`);
    text += value;
  }
  const view = JSON.parse(last().slice("data: ".length));
  expect(view).toMatchObject({ node: "node-a", state: "failed" });
  expect(view.problems).toContainEqual(expect.objectContaining({ subject: "w1", command: "sudo k8s mesh" }));
  expect(view.sections).toContainEqual(
    expect.objectContaining({ id: "datastore", empty: "Control planes show this." }),
  );

  child.kill("SIGINT");
  expect(await result).toMatchObject({ code: 0, stderr: "" });
});

test("k8s dashboard names a port that is in use", async () => {
  const other = createServer();
  await new Promise<void>((resolve) => other.listen(0, "127.0.0.1", resolve));
  const address = other.address();
  const port = typeof address === "object" ? String(address?.port) : "";
  const { code, stderr } = await startCli({ args: ["dashboard", "--port", port, "--state-dir", daemon.stateDir] })
    .result;
  other.close();
  expect(code).toBe(1);
  expect(stderr).toMatch(/Choose another with --port\.\n\nThe error was: .*EADDRINUSE/);
});

describe("k8s status --watch", () => {
  test("prints a line for each problem when the output is no terminal, and ends with Ctrl-C", async ({
    onTestFinished,
  }) => {
    const {
      process: child,
      result,
      stdout,
    } = startCli({ args: ["status", "--watch", "--state-dir", daemon.stateDir] });
    onTestFinished(() => void child.kill("SIGKILL"));
    await vi.waitFor(() => expect(stdout()).toMatch(/Z failed w1: It does not answer/), { timeout: 120_000 });
    child.kill("SIGINT");
    expect(await result).toMatchObject({ code: 0, stderr: "" });
    expect(stdout()).toMatch(/^\S+Z node-a: \d problems\n/m);
  });

  test("refuses flags that it does not follow", async () => {
    const { code, stderr } = await startCli({ args: ["status", "--watch", "--nodes"] }).result;
    expect({ code, stderr }).toEqual({ code: 1, stderr: "Error: --watch can only be combined with --timeout.\n" });
  });
});
