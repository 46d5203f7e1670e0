import { mkdtempDisposable, readFile, writeFile } from "node:fs/promises";
import { hostname, tmpdir } from "node:os";
import { join } from "node:path";
import type { JsonValue } from "@bufbuild/protobuf";
import { Client, credentials as grpcCredentials, Metadata } from "@grpc/grpc-js";
import { execa } from "execa";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { obtainGrpcurl } from "../../../../../../test/tools/grpcurl.ts";
import { installDeadlineMs } from "../../../../../../test/tools/obtain-tool.ts";
import { version } from "../../../../src/core/version.ts";
import { agentMethod, definitionOf, reflectionServices } from "../../../../src/subsystems/agent-api/descriptors.ts";
import type { AgentMethodName } from "../../../../src/subsystems/agent-api/methods.ts";
import { type Answer, call } from "../../core/http/fixtures.ts";
import { bootstrap, createNode, freePort, type TestNode } from "../membership/join/nodes.ts";

interface Credentials {
  readonly certificate: string;
  readonly key: string;
  readonly ca: string;
}

const clusterPath = "/api/v1alpha1/cluster";

/** An address cannot be a TLS server name. */
const byName = { "grpc.ssl_target_name_override": "localhost" };

let node: TestNode;
let address: string;
let admin: Credentials;
let viewer: Credentials;

const control = async (method: string, path: string, body?: object): Promise<unknown> => {
  const { json } = await node.call(method, `/1.0/k8sd/agent-api${path}`, body);
  expect(json.error).toBe("");
  return json.metadata;
};

/** Switches the API on, with settings that a test on a shared machine needs. */
async function enable(): Promise<void> {
  const config = { "disable-system-tuning": true, "etcd-port": await freePort() };
  await control("PUT", "", { address, "node-address": node.address, config });
}

beforeAll(async () => {
  node = await createNode("n1");
  address = `127.0.0.1:${await freePort()}`;
  await enable();
  admin = (await control("POST", "/credentials", { name: "ann" })) as Credentials;
  viewer = (await control("POST", "/credentials", { name: "prometheus", role: "viewer" })) as Credentials;
});
afterAll(() => node[Symbol.asyncDispose]());

function rest(
  method: string,
  path: string,
  body?: string | object,
  who: Credentials | undefined = admin,
): Promise<Answer> {
  const client = who && { cert: who.certificate, key: who.key, ca: who.ca, rejectUnauthorized: true };
  return call(address, method, path, { ...(client && { client }), ...(body === undefined ? {} : { body }) });
}

async function cluster(): Promise<{ spec?: Record<string, unknown>; status: Record<string, unknown> }> {
  const { status, text } = await rest("GET", clusterPath);
  expect(status, text).toBe(200);
  return JSON.parse(text);
}

const phase = async () => (await cluster()).status.phase;

/** Calls a method as grpcurl does. */
function grpc(name: AgentMethodName, request: JsonValue = {}, who = admin): Promise<JsonValue> {
  const [ca, key, cert] = [who.ca, who.key, who.certificate].map((pem) => Buffer.from(pem));
  const client = new Client(address, grpcCredentials.createSsl(ca, key, cert), byName);
  const { requestSerialize, responseDeserialize } = definitionOf(agentMethod(name));
  return new Promise<JsonValue>((resolve, reject) => {
    client.makeUnaryRequest(
      `/agent.v1alpha1.AgentAPI/${name}`,
      requestSerialize,
      responseDeserialize,
      request,
      new Metadata(),
      (error, answer) => (error === null ? resolve(answer ?? {}) : reject(error)),
    );
  }).finally(() => client.close());
}

/** A request with fields of every kind, for a network that this node does not have. */
const foreign = {
  apiVersion: "v1alpha1",
  kind: "Cluster",
  spec: {
    clusterType: "kubeadm",
    networking: {
      podSubnet: "100.100.0.0/16,2001:db8:1::/112",
      svcSubnet: "100.101.0.0/16,2001:db8:2::/112",
      clusterCni: { name: "calico", version: "v3.25.1" },
    },
    storage: { clusterCsi: { name: "local-path-storage" } },
    clusterRuntime: { customiseClusterRuntime: false, clusterCri: { privateRegistryFQDN: "example.com" } },
    apiServer: {},
    version: "v1.26.5",
    disableWorkloads: false,
  },
};

type Program = (file: string, args: readonly string[]) => Promise<string>;

const curl: Program = async (file, [path = "", ...args]) => {
  const identity = ["-sS", "--max-time", "60", "--cacert", file, "--cert", file];
  return (await execa("curl", [...identity, ...args, `https://${address}${path}`])).stdout;
};

const grpcurl: Program = async (file, [what = "", ...args]) => {
  const identity = ["-cacert", file, "-cert", file, "-key", file];
  const { all } = await execa(await obtainGrpcurl(), [...identity, ...args, address, ...what.split(" ")], {
    all: true,
    reject: false,
  });
  return all;
};

/** Runs a program as a user does, and compares everything that it prints with a recorded session. */
async function expectSession(name: string, program: Program, requests: readonly (readonly string[])[]): Promise<void> {
  await using directory = await mkdtempDisposable(join(tmpdir(), "k8sd-agent-"));
  const file = join(directory.path, "agent.pem");
  await writeFile(file, `${admin.certificate}${admin.key}${admin.ca}`, { mode: 0o600 });
  const printed: string[] = [];
  for (const request of requests) {
    const [what = "", ...args] = request;
    const command = program === curl ? `curl https://HOST:9443${what}` : `grpcurl HOST:9443 ${what}`;
    printed.push(`$ ${command} ${args.join(" ")}`.trimEnd(), await program(file, request), "");
  }
  await expect(withoutVariables(printed.join("\n"))).toMatchFileSnapshot(`golden/agent-api-${name}.txt`);
}

/** Replaces what differs between two runs. */
function withoutVariables(text: string): string {
  return text
    .replaceAll(/\d{4}-\d\d-\d\dT[\d:.]+Z/g, "TIME")
    .replaceAll(/(-data: )[\w+/=]+/g, "$1DATA")
    .replaceAll(`"${hostname().toLowerCase()}"`, '"NODE"')
    .replaceAll(version, "K8SD");
}

describe("the agent API", () => {
  test("tells clients without a certificate nothing", async () => {
    const { status, text } = await call(address, "GET", clusterPath);
    expect([status, JSON.parse(text)]).toEqual([
      401,
      { code: 16, message: expect.stringContaining("client certificate"), details: [] },
    ]);
    const stranger = await import("../../core/http/fixtures.ts").then(({ keyPair }) => keyPair("ann"));
    expect((await call(address, "GET", clusterPath, { client: stranger })).status).toBe(401);
  });

  test("lets a viewer read only", async () => {
    expect((await rest("GET", clusterPath, undefined, viewer)).status).toBe(200);
    expect((await rest("DELETE", clusterPath, undefined, viewer)).status).toBe(403);
    expect((await rest("GET", "/api/v1alpha1/kubeconfig", undefined, viewer)).status).toBe(403);
    await expect(grpc("DeleteCluster", {}, viewer)).rejects.toMatchObject({ code: 7 });
  });

  test("describes a fresh machine, and refuses what needs a cluster", async () => {
    expect(await cluster()).toMatchObject({
      apiVersion: "v1alpha1",
      kind: "Cluster",
      status: { phase: "NotInitialised" },
    });
    for (const [method, path] of [
      ["DELETE", clusterPath],
      ["GET", "/api/v1alpha1/kubeconfig"],
      ["DELETE", "/api/v1alpha1/certs"],
    ] as const) {
      expect((await rest(method, path)).status, `${method} ${path}`).toBe(409);
    }
  });

  test("names the field of a mistake", async () => {
    const { status, text } = await rest("POST", clusterPath, {
      spec: { version: "v1.36.3", networking: { podSubnet: "x" } },
    });
    expect([status, JSON.parse(text)]).toEqual([
      400,
      {
        code: 3,
        message: expect.stringContaining("spec.networking.podSubnet"),
        details: [
          expect.objectContaining({
            fieldViolations: [expect.objectContaining({ field: "spec.networking.podSubnet" })],
          }),
        ],
      },
    ]);
    await expect(grpc("CreateCluster", { spec: {} })).rejects.toMatchObject({ code: 3 });
    expect(await phase()).toBe("NotInitialised");
  });

  test("answers curl on a fresh machine as recorded", async () => {
    const body = ["-X", "POST", "-d", JSON.stringify(foreign)];
    await expectSession("fresh", curl, [[clusterPath], [clusterPath, ...body], [clusterPath, "-X", "DELETE"]]);
  });

  test("creates a cluster from a manifest, with its names and ranges", async () => {
    const manifest = `
apiVersion: v1alpha1
kind: Cluster
spec:
  version: 1.36.3
  clusterType: kubeadm
  clusterParameters:
    apiServer: { certSANs: [192.0.2.135] }
    networking: { podSubnet: 10.244.0.0/16, svcSubnet: 10.245.0.0/16 }
`;
    const { status, text } = await rest("POST", clusterPath, manifest);
    expect(status, text).toBe(200);
    expect(["Provisioning", "Provisioned"]).toContain(JSON.parse(text).status.phase);
    await expect.poll(phase).toBe("Provisioned");
    await expect
      .poll(async () => (await cluster()).status.conditions)
      .toMatchObject([
        { type: "ClusterReady", status: "True", lastTransitionTime: expect.stringMatching(/Z$/) },
        { type: "ControlPlaneReady", status: "True" },
        { type: "NodeReady", status: "True" },
      ]);
    expect((await cluster()).spec).toMatchObject({
      networking: { podSubnet: "10.244.0.0/16", svcSubnet: "10.245.0.0/16", cniName: "k8sd" },
      apiServer: { certSANs: ["192.0.2.135"] },
      disableWorkloads: false,
    });
    expect((await rest("POST", clusterPath, manifest)).status).toBe(409);
  });

  test("answers curl in a cluster as recorded", async () => {
    await expectSession("cluster", curl, [
      [clusterPath],
      [clusterPath, "-X", "PUT", "-d", '{"spec": {"version": "1.36.3"}}'],
      [clusterPath, "-X", "PATCH", "-d", '{"spec": {"networking": {"clusterCni": {"name": "flannel"}}}}'],
      ["/api/v1alpha1/kubeconfig"],
      [`${clusterPath}/audit`],
    ]);
  });

  test("answers grpcurl as recorded", { timeout: installDeadlineMs }, async () => {
    const service = "agent.v1alpha1.AgentAPI";
    await expectSession("grpcurl", grpcurl, [
      ["list"],
      [`describe ${service}`],
      ["describe agent.v1alpha1.ClusterSpec"],
      [`${service}/GetCluster`],
      [`${service}/PatchCluster`, "-d", '{"spec": {"networking": {"podSubnet": "10.9.0.0/16"}}}'],
      [`${service}/GetReconcilerRequest`],
    ]);
  });

  test("gives the same object over gRPC", async () => {
    expect(await grpc("GetCluster")).toEqual(await cluster());
  });

  test.each(reflectionServices.flatMap(({ methods }) => methods.map(definitionOf)))(
    "describes itself to clients with a certificate through $path",
    async ({ path, requestSerialize, responseDeserialize }) => {
      const ask = (...pems: readonly string[]) => {
        const [ca, key, cert] = pems.map((pem) => Buffer.from(pem));
        const client = new Client(address, grpcCredentials.createSsl(ca, key, cert), byName);
        const stream = client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize, new Metadata());
        stream.end({ fileContainingSymbol: "agent.v1alpha1.AgentAPI" });
        return stream.toArray().finally(() => client.close());
      };
      expect(await ask(viewer.ca, viewer.key, viewer.certificate)).toMatchObject([
        { fileDescriptorResponse: { fileDescriptorProto: [expect.any(String), expect.any(String)] } },
      ]);
      await expect(ask(viewer.ca)).rejects.toMatchObject({ code: 16 });
    },
  );

  test("keeps the wish to stop the workloads over a restart", async () => {
    const patch = { spec: { disableWorkloads: true } };
    expect(JSON.parse((await rest("PATCH", clusterPath, patch)).text).status.unschedulable).toBe(true);
    await node.stop();
    await node.start();
    await expect.poll(() => cluster().catch(() => undefined)).toMatchObject({ spec: { disableWorkloads: true } });
    expect(await grpc("PatchCluster", { spec: { disableWorkloads: false } })).toMatchObject({
      spec: { disableWorkloads: false },
    });
  });

  test("refuses what cannot change, and versions that cannot follow", async () => {
    const pods = await rest("PATCH", clusterPath, { spec: { networking: { podSubnet: "10.9.0.0/16" } } });
    expect([pods.status, pods.text]).toEqual([400, expect.stringContaining("spec.networking.podSubnet")]);
    const names = async (certSANs: readonly string[]) =>
      JSON.parse((await rest("PATCH", clusterPath, { spec: { apiServer: { certSANs } } })).text).spec.apiServer
        .certSANs;
    expect(await names(["k8s.example"])).toEqual(["k8s.example"]);
    expect(await names(["other.example"])).toEqual(["other.example"]);
    const skipped = await rest("PUT", clusterPath, { spec: { version: "1.38.0" } });
    expect([skipped.status, skipped.text]).toEqual([400, expect.stringContaining("spec.version")]);
    const missing = await rest("PUT", clusterPath, { spec: { version: "1.36.4" } });
    expect([missing.status, missing.text]).toEqual([409, expect.stringContaining("no other release waits")]);
  });

  test("gives the kubeconfig and renews the certificates", async () => {
    expect(JSON.parse((await rest("GET", "/api/v1alpha1/kubeconfig")).text).contents).toContain("kind: Config");
    const first = async () => {
      const { CertsInfo } = (await grpc("GetCerts")) as { CertsInfo: { name: string; expiryDate: string }[] };
      return CertsInfo.find(({ name }) => name === "apiserver");
    };
    expect(await first()).toMatchObject({ expiryDate: expect.stringMatching(/^\w{3} \d\d, \d{4} \d\d:\d\d UTC$/) });
    const certificate = () => readFile(join(node.paths.pki, "apiserver.crt"), "utf8");
    const before = await certificate();
    const { status, text } = await rest("DELETE", "/api/v1alpha1/certs");
    expect([status, JSON.parse(text)]).toEqual([200, {}]);
    expect(await certificate()).not.toBe(before);
  });

  test("measures the process, its requests and the cluster", async () => {
    const { text } = await rest("GET", "/metrics", undefined, viewer);
    const value = (name: string) => Number(new RegExp(`^${name}(?:\\{[^}]*\\})? (\\S+)$`, "m").exec(text)?.[1]);
    expect(value("war_machine_agent_process_resident_memory_bytes")).toBeGreaterThan(1e7);
    expect(value("war_machine_agent_process_open_fds")).toBeGreaterThan(3);
    const ofProcess = ["virtual_memory_bytes", "cpu_seconds_total", "max_fds", "start_time_seconds"];
    const ofCalls = ["started_total", "msg_received_total", "msg_sent_total", "handling_seconds_count"];
    for (const name of [
      ...ofProcess.map((each) => `war_machine_agent_process_${each}`),
      ...ofCalls.map((each) => `grpc_server_${each}`),
      ...["nodejs_threads", "nodejs_heap_used_bytes"],
    ]) {
      expect(value(name), name).toBeGreaterThan(0);
    }
    expect(text).toMatch(/^war_machine_agent_process_virtual_memory_max_bytes /m);
    expect(text).toMatch(/^nodejs_gc_duration_seconds_count \d+$/m);
    expect(value("cluster_installation_status")).toBe(1);
    expect(value("cluster_installation_timestamp_seconds")).toBeCloseTo(Date.now() / 1000, -3);
    expect(text).toMatch(/^grpc_server_handled_total\{grpc_code="OK",grpc_method="GetCerts".*\} \d+$/m);
    expect(text).toMatch(/^http_request_request_frequency_count\{.*code="success",method="GET".*\} \d+$/m);
  });

  test("deletes the cluster, and tells what was done", async () => {
    expect((await rest("DELETE", clusterPath)).status).toBe(200);
    await expect.poll(phase).toBe("Deleted");
    expect((await cluster()).spec).toBeUndefined();
    expect(await node.leftovers()).toEqual([]);
    const { operations } = JSON.parse((await rest("GET", `${clusterPath}/audit`)).text);
    expect(
      operations.map((entry: { operation: string; Status: string }) => `${entry.operation}: ${entry.Status}`),
    ).toEqual(["Install: Completed", ...Array.from({ length: 3 }, () => "Reset Certs: Completed"), "Reset: Completed"]);
    const { tasks } = JSON.parse((await rest("GET", `${clusterPath}/tasks`)).text);
    expect(tasks.length).toBeGreaterThan(2);
  });

  test("notices a cluster that somebody creates and deletes behind its back", async () => {
    await bootstrap(node);
    await expect.poll(phase).toBe("Provisioned");
    const { reconciler } = JSON.parse((await rest("GET", "/api/v1alpha1/reconciler")).text);
    expect(reconciler).toEqual({ name: "cluster-status-reconciler", status: expect.any(String) });
    expect((await node.call("POST", "/1.0/k8sd/cluster/leave", { force: true })).json.error).toBe("");
    await expect.poll(phase).toBe("Deleted");
  });

  test("ends a creation at the task that fails, and tells why", async () => {
    const { port } = new URL(`https://${address}`);
    await control("PUT", "", {
      address,
      "node-address": node.address,
      config: { "disable-system-tuning": true, "etcd-port": Number(port) },
    });
    await rest("POST", clusterPath, { spec: { version: "1.36.3" } });
    await expect.poll(phase).toBe("Failed");
    expect(JSON.stringify((await cluster()).status.conditions)).toContain(port);
    expect(await node.leftovers()).toEqual([]);
  });

  test("keeps its settings for new clusters, and no secrets", async () => {
    await control("PUT", "", { address });
    const { json } = await node.call("GET", "/1.0/k8sd/agent-api");
    expect(json.metadata).toMatchObject({ defaults: ["disable-system-tuning", "etcd-port"] });
    const secret = await node.call("PUT", "/1.0/k8sd/agent-api", { address, config: { "ca-key": "k" } });
    expect(secret.json.error).toContain("cannot keep ca-key");
  });

  test("refuses all clients after their certificates are revoked", async () => {
    await control("DELETE", "/credentials");
    const client = { cert: admin.certificate, key: admin.key };
    expect((await call(address, "GET", clusterPath, { client })).status).toBe(401);
    admin = (await control("POST", "/credentials", { name: "ann" })) as Credentials;
    expect((await rest("GET", clusterPath)).status).toBe(200);
  });

  test("closes its port when it is switched off", async () => {
    await control("PUT", "", {});
    await expect(rest("GET", clusterPath)).rejects.toMatchObject({ code: "ECONNREFUSED" });
    expect((await node.call("GET", "/1.0/k8sd/agent-api")).json.metadata).toEqual({ enabled: false });
  });
});
