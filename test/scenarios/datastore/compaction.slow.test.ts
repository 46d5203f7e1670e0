import { setTimeout as delay } from "node:timers/promises";
import { describe, expect, test } from "vitest";
import { defaults, etcdCalls } from "../../../packages/datastore/test/proofs/support/etcd-calls.ts";
import { openConnection } from "../../../packages/datastore/test/proofs/support/grpc-client.ts";
import { temporaryFolder } from "../../../packages/datastore/test/support/engine-process.ts";
import { type EngineName, openEngine } from "./engines.ts";
import type { KubeApi } from "./kube-api.ts";
import { startKubeApiserver } from "./kube-apiserver.ts";
import { runLoad } from "./load.ts";

/** Duration of the load. By default, kube-apiserver needs hours for the same number of compactions. */
const minutes = Number(process.env.K8SD_MINUTES ?? 3);
const seed = Number(process.env.K8SD_SEED ?? Math.floor(Math.random() * 2 ** 31));
/** The default of kube-apiserver is five minutes. */
const compactionSeconds = 5;
/** Growth that garbage collection can cause without a memory leak. */
const maxGrowth = 1.25;
const oldKey = Buffer.from("/registry/");
const deadlineMs = 60_000;

describe("kube-apiserver with frequent compactions of the datastore", () => {
  const engines: readonly EngineName[] = ["sqlite", "PostgreSQL"];
  test.for(engines)(
    "reads consistently from its cache with %s, while memory and file do not grow",
    {
      timeout: (minutes + 10) * 60_000,
    },
    async (name) => {
      await using folder = await temporaryFolder();
      // With the default of a minute, the tables are still growing at the first measurement.
      await using engine = await openEngine(name, folder.path, compactionSeconds);
      const connection = openConnection(engine.endpoint);
      const calls = etcdCalls(connection);
      const args = [`--etcd-compaction-interval=${compactionSeconds}s`];
      await using server = await startKubeApiserver({ etcdServers: engine.endpoint, folder: folder.path, args });
      const size = async () => (await calls.status({})).dbSize;
      const sizes: number[] = [];
      const lists: number[] = [];
      const { faults, figures } = await runLoad(server.api, engine, {
        objects: 400,
        watchers: 20,
        seed,
        pauseMs: 20,
        async during() {
          for (const end = performance.now() + minutes * 60_000; performance.now() < end; await delay(250)) {
            // Secrets do not change, so the cache needs progress notifications to know that it is up to date.
            const begun = performance.now();
            const { status } = await server.api.call("GET", "/api/v1/secrets");
            lists.push(performance.now() - begun);
            expect(status).toBe(200);
            sizes.push(await size());
          }
        },
      });
      const reads = await consistentReads(server.api);
      lists.sort((a, b) => a - b);
      const [fileEarly = 0, fileLate = 0] = [sizes[Math.floor(sizes.length / 3)], sizes.at(-1)];
      const more = { p50: lists[lists.length >> 1], p99: lists[Math.floor(lists.length * 0.99)], ...reads };
      console.log(`${name}, seed ${seed}: ${JSON.stringify({ ...figures, ...more, fileEarly, fileLate })}`);

      expect(faults, `seed ${seed}`).toEqual([]);
      const old = () => calls.range({ ...defaults.range, key: oldKey, revision: 100 });
      await expect.poll(() => old().catch(String), { timeout: deadlineMs }).toContain("has been compacted");
      expect(reads.fromCache).toBeGreaterThan(lists.length / 2);
      expect(reads.fallbacks).toBeLessThan(reads.fromCache / 20);
      expect(figures.residentLate).toBeLessThan(figures.residentEarly * maxGrowth);
      expect(fileLate).toBeLessThan(fileEarly * maxGrowth);
      connection.close();
    },
  );
});

/** Counts the lists that kube-apiserver answered from an up-to-date cache, and those that needed the datastore. */
async function consistentReads(api: KubeApi): Promise<{ readonly fromCache: number; readonly fallbacks: number }> {
  let [fromCache, fallbacks] = [0, 0];
  for await (const line of api.lines("/metrics", "text/plain", AbortSignal.timeout(deadlineMs))) {
    const [, labels = "", count] = /^apiserver_watch_cache_consistent_read_total\{(.*)\} (\S+)$/.exec(line) ?? [];
    if (labels.includes('fallback="true"')) fallbacks += Number(count);
    else if (labels.includes('success="true"')) fromCache += Number(count);
  }
  return { fromCache, fallbacks };
}
