import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { describe, expect, test } from "vitest";
import { temporaryFolder } from "../support/engine-process.ts";
import { freePort } from "../support/free-ports.ts";
import { createRandom } from "./differential/program.ts";
import { type Control, type History, record } from "./history/record.ts";
import { repeat, repeatMs, rounds } from "./history/repeat.ts";
import { expectSound, faultsOf } from "./history/sound.ts";
import { type EngineOptions, type Server, startEngine } from "./support/servers.ts";
import { mountSmallDisk } from "./support/small-disk.ts";
import { createForgetfulDisk } from "./support/unsynced.ts";

const clients = 16;

interface Engine {
  readonly options: EngineOptions;
  server: Server;
}

/** Records a history with one fault per round. */
async function recordFaults(
  engine: Engine,
  seed: number,
  padding: number,
  fault: (control: Control) => Promise<void>,
  faults = rounds,
): Promise<History> {
  return record({
    endpoints: [engine.server.endpoint],
    clients,
    seed,
    padding,
    async during(control) {
      for (let round = 0; round < faults; round++) {
        await control.work();
        await fault(control);
        await control.work();
        control.nextKeys();
      }
    },
  });
}

async function start(options: EngineOptions): Promise<Engine & AsyncDisposable> {
  const fixed = { ...options, port: await freePort() };
  const server = await startEngine(fixed);
  const engine = { options: fixed, server };
  return Object.assign(engine, { [Symbol.asyncDispose]: () => engine.server[Symbol.asyncDispose]() });
}

async function crash(engine: Engine, meanwhile: () => void = () => {}): Promise<void> {
  await engine.server.kill("SIGKILL");
  meanwhile();
  engine.server = await startEngine(engine.options);
}

describe("SQLite backend is linearizable and loses no watch event", { timeout: repeatMs }, () => {
  test("after kill -9", () =>
    repeat(async (seed) => {
      await using folder = await temporaryFolder();
      await using engine = await start({ dataDir: join(folder.path, "data") });
      return expectSound(seed, await recordFaults(engine, seed, 0, () => crash(engine)));
    }));

  test("after pauses shorter and longer than the clients' deadline", () =>
    repeat(async (seed) => {
      await using folder = await temporaryFolder();
      await using engine = await start({ dataDir: join(folder.path, "data") });
      let pauseMs = 2_500;
      const pause = async () => {
        process.kill(engine.server.pid, "SIGSTOP");
        await delay(pauseMs);
        process.kill(engine.server.pid, "SIGCONT");
        pauseMs = 300;
      };
      return expectSound(seed, await recordFaults(engine, seed, 0, pause));
    }));

  test("after a full disk, also with kill -9 while it is full", (context) =>
    repeat(async (seed) => {
      await using folder = await temporaryFolder();
      const dataDir = join(folder.path, "disk");
      mkdirSync(dataDir);
      await using disk = await mountSmallDisk(dataDir, 128 * (1 + rounds));
      if (!disk) return void context.skip("needs CAP_SYS_ADMIN to mount a small disk");
      await using engine = await start({ dataDir: join(dataDir, "data"), within: disk.within });
      let kill = false;
      const full = async ({ refused }: Control) => {
        const before = refused();
        disk.fill();
        await expect
          .poll(refused, { timeout: 120_000, message: "writes are refused" })
          .toBeGreaterThan(before + clients);
        // The server must also start on the full disk.
        if (kill) await crash(engine);
        disk.free();
        kill = !kill;
      };
      // Large values, so that the log soon has to grow.
      return expectSound(seed, await recordFaults(engine, seed, 24_000, full, rounds * 2));
    }));

  test("after power failures that lose unsynced writes", (context) =>
    repeat(async (seed) => {
      await using folder = await temporaryFolder();
      const dataDir = join(folder.path, "data");
      const disk = createForgetfulDisk(folder.path, dataDir, false);
      if (!disk) return context.skip("needs gcc to simulate lost writes");
      await using engine = await start({ dataDir, env: disk.env });
      const random = createRandom(seed);
      let unsynced = 0;
      let lost = 0;
      const powerOff = () =>
        crash(engine, () => {
          // Loses all unsynced writes or some of them, because a disk may write in any order.
          const keepSome = random(2) === 0;
          const writes = disk.loseUnsynced(() => keepSome && random(2) === 0);
          unsynced += writes.unsynced;
          lost += writes.lost;
        });
      // More rounds, because only some crashes fall between a write and its fsync.
      const pace = expectSound(seed, await recordFaults(engine, seed, 500, powerOff, rounds * 2));
      console.log(`${unsynced} writes were not synced at the crashes, ${lost} of them were lost`);
      return pace;
    }));

  test("but not on a disk that ignores fsync", async (context) => {
    await using folder = await temporaryFolder();
    const dataDir = join(folder.path, "data");
    const disk = createForgetfulDisk(folder.path, dataDir, true);
    if (!disk) return context.skip("needs gcc to simulate lost writes");
    await using engine = await start({ dataDir, env: disk.env });
    let first = true;
    const history = await recordFaults(engine, 1, 0, async () => {
      if (first) await crash(engine, () => void disk.loseUnsynced(() => false));
      first = false;
    });
    expect(faultsOf(history).some((fault) => /lost write|not linearizable|revision/.test(fault))).toBe(true);
  });
});
