import { expect, test, vi } from "vitest";
import { createClient } from "../../src/client/client.ts";
import { createFakeDaemon, sendError, sendSync } from "../support/fake-daemon.ts";

/** Each answer of this daemon seems to take 40 s. */
async function slowStart() {
  let asked = 0;
  const clock = vi.spyOn(Date, "now").mockImplementation(() => 40_000 * asked);
  const daemon = await createFakeDaemon({
    "GET /1.0/k8sd/node": (_request, answer) => {
      asked += 1;
      if (asked < 3) sendError(answer, 503, "Database is still starting");
      else sendSync(answer, "started");
    },
  });
  return { daemon, [Symbol.asyncDispose]: () => daemon.close().finally(() => clock.mockRestore()) };
}

test("a command waits for the start of a daemon on a slow machine as long as it was told to", async () => {
  await using patient = await slowStart();
  const socket = `${patient.daemon.directory}/control.socket`;
  const ask = (patienceMs?: number) =>
    createClient(socket, patienceMs).call("localNode", { signal: AbortSignal.timeout(60_000) });
  await expect(ask()).rejects.toThrow("Database is still starting");
  expect(await ask(240_000)).toBe("started");
});

test("a call escapes the ID in its path, and its error names the method and path", async () => {
  await using daemon = await createFakeDaemon({});
  const call = createClient(`${daemon.directory}/control.socket`).call("revokeJoinToken", {
    id: "a/$&",
    signal: AbortSignal.timeout(60_000),
  });
  await expect(call).rejects.toThrow("failed to DELETE /k8sd/cluster/tokens/a%2F%24%26: Not Found");
  expect(daemon.received).toMatchObject([{ method: "DELETE", path: "/1.0/k8sd/cluster/tokens/a%2F%24%26" }]);
});
