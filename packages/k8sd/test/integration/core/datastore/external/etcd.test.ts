import { readFileSync } from "node:fs";
import { join } from "node:path";
import { createEtcdClient } from "@k8sd/datastore/client/client.ts";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { makeTestPki, type TestPki } from "../../../../../../datastore/test/support/certificates.ts";
import {
  type EngineProcess,
  startEngine,
  temporaryFolder,
} from "../../../../../../datastore/test/support/engine-process.ts";
import { freePorts } from "../../../../../../datastore/test/support/free-ports.ts";
import { always } from "../../../../../../datastore/test/support/writes.ts";
import { externalProblems } from "../../../../../src/core/datastore/external/etcd.ts";

const cleanup = new AsyncDisposableStack();
let folder: string;
let pki: TestPki;
let servers: EngineProcess[];

beforeAll(async () => {
  folder = cleanup.use(await temporaryFolder()).path;
  pki = makeTestPki(join(folder, "pki"), ["limited"]);
  const { ca, cert, key } = pki.files;
  servers = await Promise.all(
    ["a", "b"].map((name) =>
      startEngine([
        ...["--data-dir", join(folder, name), "--cert-file", cert, "--key-file", key, "--trusted-ca-file", ca],
        ...["--client-cert-auth", "--listen-client-urls", "https://127.0.0.1:0", "--client-keys=limited=/other/"],
      ]),
    ),
  );
  for (const server of servers) cleanup.use(server);
});
afterAll(() => cleanup.disposeAsync());

const check = (endpoints: readonly string[], tls: object = pki.client) =>
  externalProblems({ endpoints, tls }, AbortSignal.timeout(240_000));
const only = (index: number) => [servers[index]?.endpoint ?? ""];

describe("an external datastore", () => {
  test("is accepted when it is empty and writable, and stays empty", async () => {
    expect(await check(only(0))).toEqual([]);
    await using store = createEtcdClient({ endpoints: only(0), tls: pki.client });
    expect((await store.range({ prefix: "" })).count).toBe(0);
  });

  test("is rejected with every server that does not answer", async () => {
    const [first, second] = (await freePorts(2)).map((port) => `https://127.0.0.1:${port}`) as [string, string];
    const problems = await check([first, ...only(0), second]);
    expect(problems.map(({ message }) => message)).toEqual([
      expect.stringMatching(`server ${first} cannot be used: .*ECONNREFUSED`),
      expect.stringMatching(`server ${second} cannot be used: .*ECONNREFUSED`),
    ]);
  });

  test.each([
    [
      "an authority that did not sign it",
      () => ({ ...pki.client, ca: readFileSync(makeTestPki(join(folder, "other")).files.ca) }),
    ],
    ["no client certificate", () => ({ ca: pki.client.ca })],
  ])("is rejected with %s, and the error names the fields", async (_what, tls) => {
    const [problem] = await check(only(0), tls());
    expect(problem?.message).toContain("cannot be used");
    expect(problem?.remedy).toContain("datastore-ca-crt");
  });

  test("is rejected without access to the keys, with the missing grants", async () => {
    const pem = (ending: string) => readFileSync(join(folder, "pki", `limited.${ending}`));
    const [problem] = await check(only(0), { ca: pki.client.ca, cert: pem("crt"), key: pem("key") });
    expect(problem?.message).toContain("permission denied");
    expect(problem?.remedy).toContain("etcdctl role grant-permission ROLE --prefix=true readwrite /registry/");
  });

  test("is rejected when its servers belong to two clusters", async () => {
    const [problem] = await check([...only(0), ...only(1)]);
    expect(problem?.message).toContain("belong to different datastores");
  });

  test.each(["k8sd/cluster", "/registry/pods/default/a"])(
    "is rejected and left unchanged when it contains %s",
    async (key) => {
      await using store = createEtcdClient({ endpoints: only(1), tls: pki.client });
      await store.txn(always({ op: "put", key, value: "v" }));
      const [problem] = await check(only(1));
      expect(problem?.message).toContain("is not empty: it contains 1 key below");
      await store.txn(always({ op: "delete", range: { key } }));
    },
  );
});
