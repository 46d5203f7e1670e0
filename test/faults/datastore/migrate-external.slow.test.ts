import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import { bootstrap } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Host } from "../../hosts/types.ts";
import { contentHash, fill, isOn, migrate, migrates, write } from "../../scenarios/datastore/migrate/engines.ts";
import {
  type ExternalEtcd,
  engineOf,
  hashAt,
  isAt,
  migrationBetween,
  type Place,
  placeOf,
  startExternalEtcd,
} from "../../scenarios/datastore/migrate/external-etcd.ts";
import { createPostgresNodes, type PostgresNodes } from "../../scenarios/datastore/postgres/nodes.ts";
import { createFaultPoints, type FaultPoints, faultEnvironment } from "../points.ts";
import { interrupted, kill } from "../victim.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const directions: readonly (readonly [Place, Place])[] = [
  ["sqlite", "external-etcd"],
  ["external-etcd", "sqlite"],
  ["etcd", "external-etcd"],
  ["external-etcd", "etcd"],
  ["postgres", "external-etcd"],
  ["external-etcd", "postgres"],
];
const cases = directions.flatMap(([from, to]) => {
  const { steps, commit } = migrationBetween(from, to);
  return steps.map(({ kind }, step) => ({ kind, step, from, to, commit }));
});
const before = cases.filter(({ step, commit }) => step < commit);

describe.skipIf(reason !== undefined)("migration to an external etcd and back", () => {
  let nodes: PostgresNodes;
  let host: Host;
  let points: FaultPoints;
  let etcd: ExternalEtcd;
  let place: Place = "sqlite";
  let content = "";

  beforeAll(async () => {
    nodes = await createPostgresNodes(1, ["--agent-only"], faultEnvironment);
    [host] = nodes.hosts as [Host];
    points = createFaultPoints(host);
    etcd = await startExternalEtcd(host);
    await bootstrap(host);
    await fill(host, 300);
    content = await contentHash(host);
  });
  afterEach(({ task }) => {
    if (task.result?.state === "fail") host.markFailed();
    return points.clear();
  });
  afterAll(async () => {
    await nodes?.[Symbol.asyncDispose]();
  });

  /** Returns the configuration of an empty target. Each migration needs a new one, because k8sd does not empty it later. */
  async function targetConfig(to: Place): Promise<string | undefined> {
    if (to === "postgres") return nodes.config();
    if (to !== "external-etcd") return undefined;
    await etcd.recreate();
    return etcd.config();
  }

  async function startsOn(from: Place): Promise<void> {
    place = await placeOf(host);
    if (place === from) return;
    await migrates(host, engineOf(from), await targetConfig(from));
    place = from;
  }

  async function nothingIsLost(): Promise<void> {
    await isAt(host, place, etcd);
    expect(await hashAt(host, place, etcd)).toBe(content);
    await etcd.expectOtherKeysUnchanged();
  }

  test.each(cases)("from $from to $to completes or is undone when k8sd is killed in $kind", async (each) => {
    const { step, from, to, commit } = each;
    await startsOn(from);
    const config = await targetConfig(to);
    // k8sd cannot block writes to an external etcd. It stops kube-apiserver first, which does not run in this test.
    const writing = from === "external-etcd" ? undefined : await write(host);
    const run = () => migrate(host, engineOf(to), config);
    await interrupted({ host, points, step, run, fault: () => kill(host, "k8sd") });
    if (step >= commit) place = to;
    await nothingIsLost();
    await writing?.ends(place === "external-etcd" ? etcd.etcdctl : undefined);
    // An undone migration leaves no data that would prevent the next attempt.
    if (to === "external-etcd" && step < commit) expect(await etcd.clusterKeys()).toBe(0);
  });

  test.each(before.filter(({ from, to }) => from !== "etcd" && to !== "etcd"))(
    "from $from to $to is undone when $kind fails, and succeeds when repeated",
    async ({ step, from, to }) => {
      await startsOn(from);
      const config = await targetConfig(to);
      await points.fail(step, "after-run");
      const refused = await migrate(host, engineOf(to), config);
      expect(refused).toMatchObject({ exitCode: 1 });
      await points.clear();
      await nothingIsLost();
      await migrates(host, engineOf(to), config);
      place = to;
      await nothingIsLost();
    },
  );

  test("is undone when the external etcd is killed during the copy", async () => {
    await startsOn("sqlite");
    const config = await targetConfig("external-etcd");
    const { steps } = migrationBetween("sqlite", "external-etcd");
    const finish = steps.findIndex(({ kind }) => kind === "finish-copy");
    await points.hold(finish, "in-run");
    const running = migrate(host, "external", config);
    await points.reached(finish, "in-run");
    await host.run("systemctl", "kill", "-s", "KILL", "external-etcd");
    await points.clear();
    expect(await running).toMatchObject({ exitCode: 1 });
    await isOn(host, "sqlite");
    expect(await contentHash(host)).toBe(content);
  });
});
