import { describe, expect, test } from "vitest";
import { destinationOf } from "../../../../../src/subsystems/datastore/migrate/destination.ts";
import {
  engineOf,
  loopbackOnlyEngineOf,
  onPort,
  targetOf,
  withEngine,
  withExternalEtcd,
} from "../../../../../src/subsystems/datastore/migrate/engines.ts";
import { planMigrate } from "../../../../../src/subsystems/datastore/migrate/plan.ts";
import { trialOf } from "../../../../../src/subsystems/datastore/migrate/trial-start.ts";
import { aBootstrapInput } from "../../../../support/bootstrap-input.ts";

const now = new Date("2026-11-21T12:00:00Z");
const ports = { source: 40_001, target: 40_002 };

function plan(kubernetes: boolean) {
  const before = aBootstrapInput({ kubernetes });
  return planMigrate({ nodeId: "", clusterId: "", before, after: withEngine(before, "etcd"), ports }, {}, "r1");
}

describe("a migration", () => {
  test("commits between the last write to the old engine and the first write to the new one", () => {
    const { steps, commit } = plan(true);
    const kinds = steps.map(({ kind }) => kind);
    expect(kinds[commit]).toBe("commit-engine");
    expect(kinds.indexOf("stop-engines")).toBeLessThan(commit);
    expect(kinds.indexOf("finish-copy")).toBeLessThan(kinds.indexOf("stop-engines"));
    expect(kinds.indexOf("try-engine")).toBe(commit - 1);
    expect(kinds.indexOf("start-engine")).toBeGreaterThan(commit);
    expect(kinds.indexOf("remove-source")).toBe(kinds.length - 1);
  });

  test("waits for kube-apiserver only where there is one", () => {
    const kinds = (kubernetes: boolean) => plan(kubernetes).steps.map(({ kind }) => kind);
    expect(kinds(true)).toContain("await-api-server");
    expect(kinds(false)).not.toContain("await-api-server");
  });

  test("to the other engine and back returns the same node record", () => {
    const before = aBootstrapInput({ kubernetes: true });
    const there = withEngine(before, "etcd");
    expect(there.spec.datastore).toMatchObject({ engine: "etcd", endpoints: before.spec.datastore.endpoints });
    expect(there.config.datastore.type).toBe("etcd");
    expect(withEngine(there, "sqlite")).toEqual(before);
  });

  test("starts both engines on the loopback interface", () => {
    const before = aBootstrapInput({ kubernetes: false });
    for (const engine of ["sqlite", "etcd"] as const) {
      const spec = onPort(withEngine(before, engine).spec, ports.target);
      const { args } = loopbackOnlyEngineOf(spec).render(spec).service;
      expect(args["--listen-client-urls"]).toBe("https://127.0.0.1:40002");
    }
  });

  test("tests each engine with its final arguments, but without access for clients", () => {
    const before = aBootstrapInput({ kubernetes: false });
    for (const engine of ["sqlite", "etcd"] as const) {
      const { spec } = withEngine(before, engine);
      const { args } = engineOf(spec).render(spec).service;
      const tried = trialOf(spec, "/ca.crt", { certificate: "", key: "" }).render(spec).service;
      expect(args["--trusted-ca-file"]).not.toBe("/ca.crt");
      const soon = engine === "etcd" ? { "--election-timeout": "100", "--heartbeat-interval": "10" } : {};
      expect(tried.args).toEqual({ ...args, ...soon, "--trusted-ca-file": "/ca.crt" });
    }
  });

  test("tests etcd with configured timeouts", () => {
    const { spec } = withEngine(aBootstrapInput({ kubernetes: false }), "etcd");
    const chosen = { ...spec, extraArgs: { etcd: { "--heartbeat-interval": "200" } } };
    // etcd requires an election timeout of at least five heartbeats.
    for (const engine of [loopbackOnlyEngineOf(chosen), trialOf(chosen, "/ca.crt", { certificate: "", key: "" })]) {
      const { args } = engine.render(chosen).service;
      expect(args).toMatchObject({ "--heartbeat-interval": "200" });
      expect(args).not.toHaveProperty("--election-timeout");
    }
  });

  test("gives the new engine the address of the old one", () => {
    const before = aBootstrapInput({ kubernetes: false });
    const { spec } = withEngine(before, "etcd");
    const { args } = engineOf(spec).render(spec).service;
    expect(args["--listen-client-urls"]?.split(",")).toContain(before.spec.datastore.endpoints[0]);
  });
});

describe("a migration to a database", () => {
  const url = "postgres://k8s:hidden-word@db.example/cluster?sslmode=verify-full";
  const server = "postgres://k8s@db.example/cluster?sslmode=verify-full";
  const before = aBootstrapInput({ kubernetes: true });
  const after = withEngine(before, "postgres", server);
  const input = { nodeId: "", clusterId: "", before, after, ports };

  test("and back returns the same node record, which contains the database meanwhile", () => {
    expect(after.spec.datastore).toMatchObject({ engine: "postgres", server });
    expect(after.config.datastore).toMatchObject({ type: "external", "external-servers": [server] });
    expect(withEngine(after, "sqlite")).toEqual(before);
  });

  test("runs k8s-datastore twice, with different service names and addresses", () => {
    const names = [engineOf(before.spec).name, targetOf(input).name];
    expect(names).toEqual(["k8s-datastore", "k8s-datastore-new"]);
    const { args } = targetOf(input, 7).render(onPort(after.spec, ports.target)).service;
    expect(args).toMatchObject({ "--listen-client-urls": "https://127.0.0.1:40002", "--initial-revision": "7" });
    expect(targetOf({ ...input, before: withEngine(before, "etcd") }).name).toBe("k8s-datastore");
    expect(targetOf({ ...input, after: withEngine(before, "etcd") }).name).toBe("etcd");
  });

  test.each([
    [before, after],
    [after, before],
  ])("encrypts the database's URL before the engine serves clients", (from, to) => {
    const { steps, commit } = planMigrate({ ...input, before: from, after: to }, {}, "r1");
    const kinds = steps.map(({ kind }) => kind);
    expect(kinds.slice(commit, commit + 3)).toEqual(["commit-engine", "keep-access", "start-engine"]);
  });

  test("has no password in its plan", () => {
    expect(destinationOf({ to: "external", servers: [url] }, now)).toEqual({ engine: "postgres", server, url });
    expect(JSON.stringify(planMigrate(input, {}, "r1"))).not.toContain("hidden-word");
  });

  test.each([
    ["none", []],
    ["two", [url, url]],
    ["an etcd beside a database", ["https://192.0.2.1:2379", url]],
    ["a remote server without a setting for TLS", [url.replace(/\?.*/, "")]],
  ])("rejects as servers: %s", (_what, servers) => {
    expect(() => destinationOf({ to: "external", servers }, now)).toThrow(/datastore/);
    expect(() => destinationOf({ to: "external", servers }, now)).not.toThrow("hidden-word");
  });

  test("rejects servers for a managed datastore", () => {
    expect(() => destinationOf({ to: "etcd", servers: [url] }, now)).toThrow(
      "datastore-servers is for an external datastore",
    );
  });
});

describe("a migration to an external etcd", () => {
  const servers = ["https://192.0.2.1:2379", "https://192.0.2.2:2379"];
  const access = { "datastore-ca-crt": "theirs", "datastore-client-crt": "crt", "datastore-client-key": "hidden-word" };
  const before = aBootstrapInput({ kubernetes: true });
  const after = withExternalEtcd({ servers, access }, before);
  const kindsOf = (from: typeof before, to: typeof before) => {
    const { steps, commit } = planMigrate({ nodeId: "", clusterId: "", before: from, after: to, ports }, {}, "r1");
    return { kinds: steps.map(({ kind }) => kind), commit };
  };

  test("and back returns the same node record, with the same address for the managed engine", () => {
    expect(after.spec.datastore).toEqual({ engine: "external", endpoints: servers, ca: true, clientCertificate: true });
    expect(after.config.datastore).toMatchObject({ type: "external", "external-servers": servers });
    expect(withEngine(after, "sqlite")).toEqual(before);
    expect(withEngine(after, "etcd")).toEqual(withEngine(before, "etcd"));
    const database = withEngine(before, "postgres", "postgres://k8s@db.example/cluster");
    expect(withEngine(after, "postgres", "postgres://k8s@db.example/cluster")).toEqual(database);
    expect(withExternalEtcd({ servers, access }, database)).toEqual(after);
  });

  test("connects kube-apiserver after the last write to the old engine, which keeps its data", () => {
    const { kinds, commit } = kindsOf(before, after);
    expect(kinds.slice(commit - 1)).toEqual([
      "stop-engines",
      "commit-engine",
      "keep-access",
      "switch-clients",
      "resume-member",
      "remove-source",
    ]);
  });

  test.each(["sqlite", "etcd", "postgres"] as const)("and back to %s starts the managed engine first", (engine) => {
    const { kinds, commit } = kindsOf(after, withEngine(after, engine));
    expect(kinds.slice(commit - 1, commit + 4)).toEqual([
      "try-engine",
      "commit-engine",
      "keep-access",
      "start-engine",
      "switch-clients",
    ]);
  });

  test("has no private key in its plan", () => {
    const input = { nodeId: "", clusterId: "", before, after, ports };
    expect(JSON.stringify(planMigrate(input, {}, "r1"))).not.toContain("hidden-word");
  });

  test("rejects a certificate without its key, or for another engine", () => {
    const half = { "datastore-client-crt": "crt" };
    expect(() => destinationOf({ to: "external", servers, pems: half }, now)).toThrow("both are needed");
    expect(() => destinationOf({ to: "sqlite", servers: [], pems: half }, now)).toThrow(
      "datastore-client-crt is for an external datastore",
    );
  });
});
