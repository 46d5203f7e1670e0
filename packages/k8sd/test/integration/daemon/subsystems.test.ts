import { mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { endpoints } from "@k8sd/api-types";
import { pino } from "pino";
import { expect, test } from "vitest";
import { createApiServer } from "../../../src/daemon/api-server.ts";
import { openCore } from "../../../src/daemon/open-core.ts";
import { parseDaemonOptions } from "../../../src/daemon/options.ts";
import { createSubsystems } from "../../../src/daemon/subsystems.ts";

const named = (all: readonly { method: string; path: string }[]) =>
  all.map(({ method, path }) => `${method} ${path}`).toSorted();

test("the subsystems have exactly one route for each endpoint of the table", async () => {
  await using root = await mkdtempDisposable(join(tmpdir(), "k8sd-subsystems-"));
  await using stack = new AsyncDisposableStack();
  const options = parseDaemonOptions(["--root", root.path, "--agent-only", "--service-manager", "supervisor"], {});
  const runtime = () => expect.unreachable("subsystems must not use the member while they are created");
  const deps = { log: pino({ level: "silent" }), stack, onShutdown: () => {}, isStarted: () => false, runtime };
  const core = await openCore(options, deps, AbortSignal.timeout(60_000));
  const { routes } = createApiServer(core, createSubsystems(core, options), () => false);
  expect(named(routes)).toEqual(named(Object.values(endpoints)));
});
