import { describe, expect, test } from "vitest";
import { hostsUnavailable } from "../../hosts/available.ts";
import { type Engine, migrates, migrationTo } from "../../scenarios/datastore/migrate/engines.ts";
import { createPostgresNodes } from "../../scenarios/datastore/postgres/nodes.ts";
import { faultEnvironment } from "../points.ts";
import { hit, victims } from "../victim.ts";
import { createMover } from "./migrate-setup.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const { steps, commit } = migrationTo("postgres");
const numbered = steps.map(({ kind }, step) => ({ kind, step }));
const directions = [
  { from: "sqlite", to: "external" },
  { from: "external", to: "sqlite" },
  { from: "etcd", to: "external" },
  { from: "external", to: "etcd" },
] as const;
const cases = numbered.flatMap((one) =>
  victims.flatMap((victim) => directions.map((direction) => ({ ...one, ...direction, victim }))),
);

describe.skipIf(reason !== undefined)("migration to PostgreSQL and back", () => {
  const mover = createMover(async () => {
    const nodes = await createPostgresNodes(1, ["--agent-only"], faultEnvironment);
    const [host] = nodes.hosts;
    if (host === undefined) throw new Error("the host does not exist");
    return {
      host,
      postgres: nodes.postgres,
      /** Each migration needs a new database, because k8sd does not empty an old one. */
      targetConfig: async (to: Engine) => (to === "external" ? await nodes.config() : undefined),
      [Symbol.asyncDispose]: () => nodes[Symbol.asyncDispose](),
    };
  });

  test.each(cases)(
    "from $from to $to completes or is undone when $victim fails in $kind",
    async ({ step, from, to, victim }) => {
      const fault = () => hit(mover.current().host, victim);
      const { config } = await mover.interrupt({ from, to, step, fault }, () => (step >= commit ? to : from));
      // An undone migration must not prevent the next attempt.
      if (config === undefined || step >= commit) return;
      await migrates(mover.current().host, to, config);
      await mover.nothingIsLost(to);
    },
  );

  test.each(numbered)("completes or is undone when PostgreSQL is killed in $kind", async ({ step }) => {
    const fault = () => mover.current().node.postgres.crash();
    await mover.interrupt({ from: "sqlite", to: "external", step, fault }, (ended) => {
      if (step >= commit) expect([ended?.exitCode, ended?.stderr]).toEqual([0, expect.anything()]);
      return ended?.exitCode === 0 ? "external" : "sqlite";
    });
  });
});
