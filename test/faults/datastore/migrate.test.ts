import { describe, expect, test } from "vitest";
import { hostsUnavailable } from "../../hosts/available.ts";
import { createNode } from "../../node.ts";
import { migrate, migrationTo, other, write } from "../../scenarios/datastore/migrate/engines.ts";
import { stagedForTests } from "../../stage.ts";
import { faultEnvironment } from "../points.ts";
import { everything, hit, kill, victims } from "../victim.ts";
import { createMover } from "./migrate-setup.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

/** `npm test` kills k8sd only in the steps around the commit. `pnpm test:faults` tries every step, also with power failures. */
const around = ["finish-copy", "commit-engine"];
const engines = ["sqlite", "etcd"] as const;

const { steps, commit } = migrationTo("etcd");
const numbered = steps.map(({ kind }, step) => ({ kind, step }));
/** Only for `pnpm test:faults`. */
const all = everything ? numbered : [];
const both = all.flatMap((one) => engines.map((from) => ({ ...one, from })));

const cases = everything
  ? both.flatMap((one) => victims.map((victim) => ({ ...one, victim })))
  : numbered
      .filter(({ kind }) => around.includes(kind))
      .map((one) => ({ ...one, from: "sqlite" as const, victim: "k8sd" as const }));

describe.skipIf(reason !== undefined)("migration between SQLite and etcd", () => {
  const mover = createMover(async () => {
    const host = await createNode({ staged: await stagedForTests(), flags: ["--agent-only"], env: faultEnvironment });
    return { host, [Symbol.asyncDispose]: () => host[Symbol.asyncDispose]() };
  });

  test.each(cases)("from $from completes or is undone when $victim fails in $kind", async ({ step, from, victim }) => {
    const fault = () => hit(mover.current().host, victim);
    await mover.interrupt({ from, to: other(from), step, fault }, () => (step >= commit ? other(from) : from));
  });

  test.each(all.slice(0, commit))("is undone although k8sd is killed in the undo of $kind", async ({ step }) => {
    const fault = () => hit(mover.current().host, "k8sd");
    const migration = { from: "sqlite", to: "etcd", step, moment: "in-undo", failing: commit - 1, fault } as const;
    await mover.interrupt(migration, () => "sqlite");
  });

  test.each(both)(
    "from $from completes or is undone when both datastores are killed in $kind",
    async ({ step, from }) => {
      const fault = async () => {
        const { host } = mover.current();
        // Fails if the service is just restarting and its process has already exited.
        for (const unit of ["k8s-etcd", "k8s-k8s-datastore"]) await kill(host, unit).catch(() => undefined);
      };
      await mover.interrupt({ from, to: other(from), step, fault }, (ended) => {
        if (step >= commit) expect([ended?.exitCode, ended?.stderr]).toEqual([0, expect.anything()]);
        return ended?.exitCode === 0 ? other(from) : from;
      });
    },
  );

  test.each(all.slice(0, commit))("is undone when $kind fails, and succeeds when repeated", async ({ step }) => {
    await mover.startsOn("sqlite");
    const { host, points } = mover.current();
    const writing = await write(host);
    await points.fail(step, "after-run");
    expect(await migrate(host, "etcd")).toMatchObject({ exitCode: 1 });
    await points.clear();
    await mover.nothingIsLost("sqlite");
    await writing.ends();
    await mover.startsOn("etcd");
    await mover.nothingIsLost("etcd");
  });
});
