import { once } from "node:events";
import { mkdir, readFile, rm, writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import { writeFileAtomic } from "@k8sd/lib/write-file.ts";
import pino from "pino";
import { describe, expect, test } from "vitest";
import type { ClusterConfig } from "../../../../../src/core/config/types.ts";
import { parseArgs } from "../../../../../src/core/host/services/args-file.ts";
import { createRefusedConfig } from "../../../../../src/core/ledger/refused-config.ts";
import { createKnownConfig } from "../../../../../src/core/node/cluster-config.ts";
import type { Connections } from "../../../../../src/core/node/connections.ts";
import { createNotices } from "../../../../../src/core/node/notices.ts";
import type { LocalNode } from "../../../../../src/core/node/record.ts";
import { runningComponents } from "../../../../../src/core/node/service-changes.ts";
import { describeNode, nodeFacts } from "../../../../../src/core/node/spec.ts";
import { storedFields, storedNode } from "../../../../../src/core/node/stored-node.ts";
import { createIdentityStore } from "../../../../../src/core/node-db/identity.ts";
import { createJournal } from "../../../../../src/core/node-db/journal.ts";
import { openNodeDb } from "../../../../../src/core/node-db/node-db.ts";
import { createRunner } from "../../../../../src/core/operations/runner.ts";
import { createSeal } from "../../../../../src/core/secrets/seal.ts";
import { applyConfig } from "../../../../../src/subsystems/configuration/apply/apply-config.ts";
import { createUpdateExecutors } from "../../../../../src/subsystems/configuration/apply/executors.ts";
import { updateOperation } from "../../../../../src/subsystems/configuration/apply/plan.ts";
import { aBootstrapInput } from "../../../../support/bootstrap-input.ts";
import { createTestHost } from "../../../../support/fake-host.ts";
import { createTestCluster } from "../../membership/tokens/support.ts";

const log = pino({ level: "silent" });

/** A node whose services run; kubelet has no health endpoint that could be asked. */
async function aNode(
  role: LocalNode["role"],
  network: ClusterConfig["network"] = { enabled: true },
  kubeProxy = "127.0.0.1:0",
  datastore?: Datastore,
) {
  const host = await createTestHost();
  const made = aBootstrapInput({ kubernetes: true });
  const base = { ...made, config: { ...made.config, network: { ...made.config.network, ...network } } };
  const facts = nodeFacts({ host, machine: base.spec.machine });
  const extraArgs = {
    kubelet: { "--healthz-port": "0" },
    "kube-proxy": { "--healthz-bind-address": kubeProxy, "--metrics-bind-address": "" },
  };
  const node = describeNode({ ...base, role, nodePodCidrs: [], nodeConfig: { ...base.nodeConfig, extraArgs } }, facts);
  await mkdir(join(host.paths.bin, "cni"), { recursive: true });
  for (const { name, render } of runningComponents(node)) {
    await host.services.apply(render(node.spec).service, AbortSignal.timeout(240_000));
    await host.services.start(name, AbortSignal.timeout(240_000));
  }
  const db = openNodeDb(":memory:");
  const form = storedNode<LocalNode>(facts);
  const identity = createIdentityStore<LocalNode>(db, form);
  identity.commit({ id: node.nodeId, clusterId: node.clusterId, node }, 0);
  const journal = createJournal(db, Date.now);
  const runner = createRunner({ journal, log, now: Date.now });
  const kubeletArgs = async () => parseArgs(await readFile(join(host.paths.args, "kubelet"), "utf8"));
  /** What a person does while a service restarts. */
  const during: { restart?: () => Promise<void> } = {};
  const services = {
    ...host.services,
    restart: async (name: string, signal: AbortSignal) => {
      await host.services.restart(name, signal);
      const refused = (await kubeletArgs()).get("--cluster-domain") === "refused";
      await started(name);
      await during.restart?.();
      if (refused) throw new Error("kubelet says no");
    },
  };
  /** As run-service does. */
  async function started(name: string): Promise<void> {
    const texts = await Promise.all([`${name}-env`, name].map((file) => readFile(join(host.paths.args, file), "utf8")));
    await writeFileAtomic({
      path: join(host.paths.startedArgs, name),
      content: `\n${texts.join("\n")}\n`,
      mode: 0o600,
    });
  }
  const seal = async () => createSeal(Buffer.alloc(32));
  const deps = { host: { ...host, services }, identity, active: identity.read, log, now: Date.now, seal };
  const runtime = { pause: async () => {}, close: async () => {}, resume: () => {} };
  runner.register(updateOperation, {
    input: storedFields(["before", "after"], form),
    executors: createUpdateExecutors({ ...deps, runtime }),
  });
  const config = createKnownConfig(db);
  const notices = createNotices();
  const connections = (): Connections => {
    if (datastore === undefined) throw new Error("a worker has none");
    return { datastore: async () => datastore } as Connections;
  };
  const controller = applyConfig({
    ...deps,
    config,
    isBusy: () => journal.unfinished().length > 0,
    runner,
    notices,
    connections,
    members: () => [],
    version: "1",
  });
  let revision = 1;
  return {
    host,
    notices,
    during,
    kubeletArgs,
    started,
    domain: () => identity.read()?.node.spec.kubelet.clusterDomain,
    beginEpoch: (epoch: number) =>
      identity.commit({ id: node.nodeId, clusterId: node.clusterId, node: { ...node, epoch } }, 0),
    configure: (change: Partial<ClusterConfig>, epoch = 1) =>
      config.take({ epoch, revision: revision++, config: { ...base.config, ...change } }),
    /** What it does to the services until it has nothing more to do. */
    settle: async () => {
      const from = host.services.calls.length;
      while ((await controller.reconcile(AbortSignal.timeout(240_000))) !== 20_000);
      return host.services.calls.slice(from).filter((call) => !call.startsWith("apply"));
    },
    [Symbol.asyncDispose]: () => host[Symbol.asyncDispose](),
  };
}

const aWorker = (network?: ClusterConfig["network"], kubeProxy?: string) => aNode("worker", network, kubeProxy);

test("network plugins that somebody deleted come back", async () => {
  await using worker = await aWorker();
  const { bin, cniBin } = worker.host.paths;
  await writeFile(join(bin, "cni/bridge"), "program");
  await worker.settle();
  await rm(cniBin, { recursive: true });
  // It looks at once after a new configuration, and otherwise within 20 seconds.
  worker.configure({});
  await worker.settle();
  expect(await readFile(join(cniBin, "bridge"), "utf8")).toBe("program");
});

describe("a configuration change", () => {
  test("restarts only the affected services", async () => {
    await using worker = await aWorker();
    worker.configure({ kubelet: { "cluster-domain": "integration.local" } });
    expect(await worker.settle()).toEqual(["restart kubelet"]);
    expect((await worker.kubeletArgs()).get("--cluster-domain")).toBe("integration.local");
    expect(worker.domain()).toBe("integration.local");
    worker.configure({ kubelet: { "cluster-domain": "integration.local" }, ingress: { enabled: true } });
    expect(await worker.settle()).toEqual([]);
  });

  test("is undone and reported when a service does not start with it, until the next change succeeds", async () => {
    await using worker = await aWorker();
    const before = await worker.kubeletArgs();
    worker.configure({ kubelet: { "cluster-domain": "refused" } });
    expect(await worker.settle()).toEqual(["restart kubelet", "restart kubelet"]);
    expect(await worker.kubeletArgs()).toEqual(before);
    expect(worker.domain()).toBe("cluster.local");
    expect(worker.notices.all()).toMatchObject([{ reason: "Refused", message: expect.stringContaining("says no") }]);
    expect(await worker.settle()).toEqual([]);
    worker.configure({ kubelet: { "cluster-domain": "good.local" } });
    expect(await worker.settle()).toEqual(["restart kubelet"]);
    expect(worker.notices.all()).toEqual([]);
  });

  test("from before a restore is not applied on a control plane", async () => {
    await using cluster = await createTestCluster();
    await using node = await aNode("control-plane", undefined, undefined, cluster.controlPlane().datastore);
    node.configure({ kubelet: { "cluster-domain": "replaced.local" } });
    node.beginEpoch(2);
    expect(await node.settle()).toEqual([]);
    node.configure({ kubelet: { "cluster-domain": "restored.local" } }, 2);
    expect(await node.settle()).toEqual(["restart kubelet"]);
  });

  test("by a release without encryption leaves kube-apiserver its keys", async () => {
    await using node = await aNode("control-plane");
    const { encryptionConfig, args } = node.host.paths;
    await writeFileAtomic({ path: encryptionConfig, content: "keys", mode: 0o600 });
    const { "encrypt-secrets": _dropped, ...apiserver } = aBootstrapInput({ kubernetes: true }).config.apiserver;
    node.configure({ apiserver });
    expect(await node.settle()).toEqual([]);
    expect(await readFile(join(args, "kube-apiserver"), "utf8")).toContain(encryptionConfig);
  });

  test("that kubelet refuses is not tried again on a control plane", async () => {
    await using cluster = await createTestCluster();
    const { datastore } = cluster.controlPlane();
    await using node = await aNode("control-plane", undefined, undefined, datastore);
    node.configure({ kubelet: { "cluster-domain": "refused" } });
    expect(await node.settle()).toEqual(["restart kubelet", "restart kubelet"]);
    expect(node.notices.all()).toMatchObject([{ reason: "Refused" }]);
    await createRefusedConfig(datastore).clear(AbortSignal.timeout(10_000));
    node.configure({ kubelet: { "cluster-domain": "good.local" } });
    expect(await node.settle()).toEqual(["restart kubelet"]);
    expect(node.notices.all()).toEqual([]);
  });

  test("of OIDC is written without a restart of kube-apiserver, and without a turn", async () => {
    await using node = await aNode("control-plane");
    await node.started("kube-apiserver");
    for (const issuer of ["https://one.example", "https://two.example", ""]) {
      node.configure({ oidc: { issuer, "client-id": "k8s" } });
      expect(await node.settle()).toEqual([]);
      expect(await readFile(node.host.paths.authenticationConfig, "utf8")).toContain(issuer || "jwt: []");
    }
  });

  test("in an argument file restarts the service once, is kept and is reported", async () => {
    await using worker = await aWorker();
    await worker.started("kubelet");
    const path = join(worker.host.paths.args, "kubelet");
    const text = await readFile(path, "utf8");
    await writeFile(path, `${text.replace("cluster.local", "mine.local")}--max-pods=20\n`);
    expect(await worker.settle()).toEqual(["restart kubelet"]);
    expect((await worker.kubeletArgs()).get("--cluster-domain")).toBe("mine.local");
    expect(worker.notices.all()).toMatchObject([
      { harmless: true, message: expect.stringContaining("--cluster-domain") },
    ]);
    worker.configure({ kubelet: { "cluster-domain": "other.local", "cluster-dns": "10.0.0.10" } });
    expect(await worker.settle()).toEqual(["restart kubelet"]);
    expect(await worker.kubeletArgs()).toEqual(
      new Map([...(await worker.kubeletArgs()), ["--cluster-domain", "mine.local"], ["--cluster-dns", "10.0.0.10"]]),
    );
  });

  test("in an argument file can be corrected while the service fails to start", async () => {
    await using worker = await aWorker();
    await worker.started("kubelet");
    const path = join(worker.host.paths.args, "kubelet");
    const text = await readFile(path, "utf8");
    const write = (domain: string) => writeFile(path, text.replace("cluster.local", domain));
    await write("refused");
    worker.during.restart = () => write("mine.local");
    expect(await worker.settle()).toEqual(["restart kubelet", "restart kubelet"]);
    expect((await worker.kubeletArgs()).get("--cluster-domain")).toBe("mine.local");
    expect(worker.notices.all()).toMatchObject([{ reason: "ChangedByHand" }]);
  });

  test("that is invalid is reported until it is corrected", async () => {
    await using worker = await aWorker();
    await worker.started("kubelet");
    const path = join(worker.host.paths.args, "kubelet");
    const text = await readFile(path, "utf8");
    await writeFile(path, `${text}--node-labels=kubernetes.io/mine=1\n`);
    await worker.settle();
    const message = expect.stringMatching(/any argument that you wrote into .*kubelet, .* kubernetes.io\/mine/);
    expect(worker.notices.all()).toMatchObject([{ reason: "InvalidByHand", message }]);
    await writeFile(path, text);
    // Without a new configuration, the next look at the files is 20 seconds later.
    worker.configure({});
    await worker.settle();
    expect(worker.notices.all()).toEqual([]);
  });

  test("that withdraws a setting of k8sd does not count against the configuration when it fails", async () => {
    await using worker = await aWorker();
    await worker.started("kubelet");
    const path = join(worker.host.paths.args, "kubelet");
    const text = await readFile(path, "utf8");
    const settings = () => readFile(worker.host.paths.kubeletConfig, "utf8");
    await writeFile(path, `${text.replace("cluster.local", "refused")}--system-reserved=memory=1Gi\n`);
    const reserved: boolean[] = [];
    worker.during.restart = async () => {
      reserved.push((await settings()).includes("kubeReserved"));
      await writeFile(path, text);
    };
    expect(await worker.settle()).toEqual(["restart kubelet", "restart kubelet"]);
    expect(reserved).toEqual([false, true]);
    expect(worker.notices.all()).toEqual([]);
  });

  test("is not needed to start a service that was stopped manually", async () => {
    await using worker = await aWorker();
    await worker.host.services.stop("kubelet", AbortSignal.timeout(1_000));
    expect(await worker.settle()).toEqual(["start kubelet"]);
  });

  test("starts kube-proxy when it is enabled", async () => {
    // In place of kube-proxy, which is ready as soon as it answers when it has no metrics.
    await using server = createServer((_request, response) => response.end()).listen(0, "127.0.0.1");
    await once(server, "listening");
    const { port } = server.address() as AddressInfo;
    await using worker = await aWorker({ enabled: false, "kube-proxy-enabled": false }, `127.0.0.1:${port}`);
    worker.configure({ network: { enabled: false, "kube-proxy-enabled": true } });
    expect(await worker.settle()).toEqual(["restart kube-proxy"]);
  });
});
