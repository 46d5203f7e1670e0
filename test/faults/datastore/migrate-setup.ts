import { bootstrap } from "../../expect-node.ts";
import type { Host } from "../../hosts/types.ts";
import {
  contentHash,
  type Engine,
  fill,
  isOn,
  migrate,
  migrates,
  report,
  write,
} from "../../scenarios/datastore/migrate/engines.ts";
import { createFaultPoints } from "../points.ts";
import { createShared } from "../shared-hosts.ts";
import { interrupted } from "../victim.ts";

/** A node that is not bootstrapped yet. */
export interface MigrationHost extends AsyncDisposable {
  readonly host: Host;
  /** Returns the configuration file for a migration to this engine, if it needs one. */
  targetConfig?(to: Engine): Promise<string | undefined>;
}

/** A migration with a fault in one of its steps. */
export interface InterruptedMigration {
  readonly from: Engine;
  readonly to: Engine;
  readonly step: number;
  readonly moment?: "in-run" | "in-undo";
  /** This step fails at its end, which causes the undo. */
  readonly failing?: number;
  readonly fault: () => Promise<unknown>;
}

/** The result of `k8s datastore migrate`; undefined if it got no answer. */
type Result = Awaited<ReturnType<typeof migrate>> | undefined;

/** Bootstraps a node with some keys. The tests of a file share it and migrate its datastore. */
export function createMover<M extends MigrationHost>(make: () => Promise<M>) {
  const current = createShared(async () => {
    await using stack = new AsyncDisposableStack();
    const node = stack.use(await make());
    const { host } = node;
    await bootstrap(host);
    await fill(host, 300);
    const content = await contentHash(host);
    const owned = stack.move();
    const points = createFaultPoints(host);
    return { node, host, hosts: [host], points, content, [Symbol.asyncDispose]: () => owned.disposeAsync() };
  });

  async function startsOn(engine: Engine): Promise<void> {
    const { host, node } = current();
    if ((await report(host)).engine !== engine) await migrates(host, engine, await node.targetConfig?.(engine));
  }

  async function nothingIsLost(engine: Engine): Promise<void> {
    const { host, content } = current();
    await isOn(host, engine);
    const found = await contentHash(host);
    if (found !== content) throw new Error(`datastore content changed: its hash was ${content} and is now ${found}`);
  }

  return {
    current,
    startsOn,
    nothingIsLost,

    /**
     * Interrupts a migration while a client writes, and checks that no acknowledged write is lost.
     * @param expected returns the engine that the cluster must use afterwards
     */
    async interrupt(
      { from, to, step, moment = "in-run", failing, fault }: InterruptedMigration,
      expected: (result: Result) => Engine,
    ) {
      const { host, node, points } = current();
      await startsOn(from);
      const config = await node.targetConfig?.(to);
      const writing = await write(host);
      if (failing !== undefined) await points.fail(failing, "after-run");
      const run = () => migrate(host, to, config);
      const result = await interrupted({ host, points, step, moment, run, fault });
      await nothingIsLost(expected(result));
      await writing.ends();
      return { config };
    },
  };
}
