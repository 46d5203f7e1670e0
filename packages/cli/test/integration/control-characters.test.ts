import { routes } from "@k8sd/api-types/routes.ts";
import { expect, test } from "vitest";
import { parse } from "yaml";
import { createFakeDaemon, sendError, sendSync } from "../support/fake-daemon.ts";
import { runInProcess } from "../support/in-process.ts";
import { localNode, readyCluster } from "../support/statuses.ts";

const text = "a\u001b[2J\u0007\r\u009b\u202e\ncluster status: b";
const controls = /[^\P{Cc}\n]|\u202e/u;
const condition = { name: "NodesReady", ok: false, reason: "", message: text, "observed-at": "2026-01-01T00:00:00Z" };
const plan = {
  k8sd: "2.0.0",
  nodes: [{ name: "w1", role: "worker", k8sd: text }],
  problems: [{ reason: text, remedy: "" }],
};

async function run(...args: string[]) {
  await using daemon = await createFakeDaemon({
    "GET /1.0/k8sd/node": (_request, answer) => sendSync(answer, localNode),
    "GET /1.0/k8sd/status": (_request, answer) =>
      sendSync(answer, { status: { ...readyCluster, conditions: [condition] } }),
    [`${routes.planUpgrade.method} ${routes.planUpgrade.path}`]: (_request, answer) => sendSync(answer, plan),
    [`${routes.upgradeStatus.method} ${routes.upgradeStatus.path}`]: (_request, answer) => sendError(answer, 500, text),
  });
  return await runInProcess([...args, "--state-dir", daemon.stateDir]);
}

test.each(["status", "upgrade plan"])("k8s %s shows the text of a worker as one line of text", async (command) => {
  const { stdout, stderr } = await run(...command.split(" "));
  expect(stdout + stderr).toContain("[2J");
  expect(stdout + stderr).not.toMatch(controls);
  expect(stdout + stderr).not.toContain("\ncluster status: b");
});

test("an error of the daemon cannot control the terminal", async () => {
  const { stderr } = await run("upgrade", "status");
  expect(stderr).toContain("a\\u001b[2J");
  expect(stderr).not.toMatch(controls);
});

test.each(["json", "yaml"])("%s keeps the value, with escapes", async (format) => {
  const { stdout } = await run("status", "--output-format", format);
  expect(stdout).not.toMatch(controls);
  expect((format === "json" ? JSON.parse(stdout) : parse(stdout)).conditions[0].message).toBe(text);
});
