import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pino } from "pino";
import { expect, test } from "vitest";
import { createHttpApp } from "../../../../src/core/http/app.ts";
import type { Endpoint } from "../../../../src/core/http/endpoint.ts";
import { listenUnix } from "../../../../src/core/http/listeners.ts";
import { createRequestMetrics } from "../../../../src/core/http/request-metrics.ts";
import { call, fakes } from "./fixtures.ts";

/** An endpoint that requires a header token. */
const row = (access: "capi-auth-token" | "node-token"): Endpoint => ({
  method: "POST",
  path: `/${access}`,
  request: undefined,
  access,
  beforeInit: false,
  strict: true,
  handle: async () => ({}),
});

async function listen(headerTokenHash = fakes().headerTokenHash) {
  const directory = await mkdtemp(join(tmpdir(), "http-"));
  const app = createHttpApp(
    {},
    {
      rows: [row("capi-auth-token"), row("node-token")],
      gatekeeper: fakes({ headerTokenHash }),
      log: pino({ level: "silent" }),
      closing: new AbortController().signal,
      now: Date.now,
      requests: createRequestMetrics(),
    },
  );
  const listener = await listenUnix({ path: join(directory, "s") }, app.listener("unix"));
  return {
    address: listener.address,
    [Symbol.asyncDispose]: async () => {
      await listener.close(0);
      await rm(directory, { recursive: true, force: true });
    },
  };
}

test.each(["capi-auth-token", "node-token"])("%s is required on the socket too", async (header) => {
  await using server = await listen();
  const ask = async (headers: Record<string, string>) => {
    const { status, json } = await call(server.address, "POST", `/${header}`, { headers });
    return [status, json.error];
  };
  expect(await ask({})).toEqual([401, `missing header "${header}"`]);
  expect(await ask({ [header]: "" })).toEqual([401, `missing header "${header}"`]);
  expect(await ask({ [header]: "wrong" })).toEqual([401, "invalid token"]);
  expect(await ask({ [header]: `${header}-secret` })).toEqual([200, ""]);
  expect(await ask({ [header.toUpperCase()]: `${header}-secret` })).toEqual([200, ""]);
});

test("every header token is rejected when none was set", async () => {
  await using server = await listen(async () => undefined);
  const { status, json } = await call(server.address, "POST", "/capi-auth-token", {
    headers: { "capi-auth-token": "x" },
  });
  expect([status, json.error]).toEqual([401, "invalid token"]);
});

test.each([
  ["capi-auth-token", "check CAPI auth token database transaction failed: gone"],
  ["node-token", "failed to read node access token: gone"],
])("answers 500 when the %s cannot be read", async (header, message) => {
  await using server = await listen(() => Promise.reject(new Error("gone")));
  const { status, json } = await call(server.address, "POST", `/${header}`, { headers: { [header]: "x" } });
  expect([status, json.error]).toEqual([500, message]);
});
