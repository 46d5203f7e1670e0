import { expect, test } from "vitest";
import { createNotices } from "../../../../src/core/node/notices.ts";
import { watchClock } from "../../../../src/subsystems/status/watch-clock.ts";

const peer = (skewMs: number | undefined, state: "alive" | "dead" = "alive") => ({ state, skewMs });

/** What the node reports after two checks. */
async function reported(...peers: ReturnType<typeof peer>[]): Promise<string | undefined> {
  const notices = createNotices();
  const liveness = () => new Map(peers.map((each, index) => [`n${index}`, each]));
  const watch = watchClock({ liveness, notices });
  await watch.reconcile(AbortSignal.timeout(1_000));
  expect(notices.all()).toEqual([]);
  await watch.reconcile(AbortSignal.timeout(1_000));
  return notices.all()[0]?.message;
}

test("a node whose clock differs from most others reports it", async () => {
  expect(await reported(peer(95_000), peer(96_000), peer(10))).toContain("is 96 s behind those of the other nodes");
  expect(await reported(peer(-3_600_000))).toContain("is 3600 s ahead of those of the other nodes");
});

test("the others do not, and neither does a node without others", async () => {
  expect(await reported(peer(95_000), peer(10))).toBeUndefined();
  expect(await reported(peer(59_000), peer(undefined), peer(95_000, "dead"))).toBeUndefined();
  expect(await reported()).toBeUndefined();
});
