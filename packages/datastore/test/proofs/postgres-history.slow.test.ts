import { setTimeout as delay } from "node:timers/promises";
import { afterAll, beforeAll, describe, test } from "vitest";
import { repeat, repeatMs } from "./history/repeat.ts";
import { expectSound } from "./history/sound.ts";
import { type Postgres, startPostgres } from "./support/postgres.ts";
import type { Server } from "./support/servers.ts";
import { recordTwo, twoServers } from "./support/two-servers.ts";

let postgres: Postgres;
beforeAll(async () => {
  postgres = await startPostgres();
});
afterAll(() => postgres?.[Symbol.asyncDispose]());

describe("two servers on one database are linearizable and lose no watch event", {
  timeout: repeatMs,
}, () => {
  test("after kill -9 of PostgreSQL", () =>
    repeat(async (seed) => {
      await using servers = await twoServers(postgres);
      return expectSound(seed, await recordTwo(servers, seed, () => postgres.crash()));
    }));

  test("after a restart of PostgreSQL and an outage of 10 s, and serve every client again", () =>
    repeat(async (seed) => {
      await using servers = await twoServers(postgres);
      const history = await recordTwo(servers, seed, async ({ work, nextKeys }) => {
        await postgres.restart();
        nextKeys();
        await work();
        const whileDown = async () => {
          // Many calls get no response now. With keys of their own they cost the checker little time.
          nextKeys();
          await delay(10_000);
          nextKeys();
        };
        // The work after it ends when every client is served again.
        await postgres.restart(whileDown);
      });
      return expectSound(seed, history);
    }));

  test("after one server was paused for 7 s", () =>
    repeat(async (seed) => {
      await using servers = await twoServers(postgres);
      const pause = async () => {
        const { pid } = servers.all[0] as Server;
        process.kill(pid, "SIGSTOP");
        await delay(7_000);
        process.kill(pid, "SIGCONT");
      };
      return expectSound(seed, await recordTwo(servers, seed, pause));
    }));
});
