import { mkdir, writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import { createServer as createHttp2Server, createSecureServer, type ServerHttp2Stream } from "node:http2";
import { createServer as createHttpsServer } from "node:https";
import { type AddressInfo, createServer as createTcpServer, type ListenOptions, type Server } from "node:net";
import { dirname, join } from "node:path";
import { setTimeout as sleepFor } from "node:timers/promises";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import type { NodeSpec } from "../../../../src/core/components/component.ts";
import { containerd } from "../../../../src/core/components/containerd.ts";
import { k8sApiserverProxy } from "../../../../src/core/components/k8s-apiserver-proxy.ts";
import { k8sDatastore } from "../../../../src/core/components/k8s-datastore.ts";
import { kubeApiserver } from "../../../../src/core/components/kube-apiserver.ts";
import { kubeControllerManager } from "../../../../src/core/components/kube-controller-manager.ts";
import { kubeProxy } from "../../../../src/core/components/kube-proxy.ts";
import { kubelet } from "../../../../src/core/components/kubelet.ts";
import { healthy } from "../../../../src/core/components/probe.ts";
import { renderKubeconfig } from "../../../../src/core/kube/kubeconfig.ts";
import { completePki } from "../../../../src/core/pki/create-missing-certificates.ts";
import { type TemporaryNode, temporaryNode } from "./support.ts";

let node: TemporaryNode;
let cleanup: AsyncDisposableStack;
const signal = AbortSignal.timeout(240_000);

beforeEach(async () => {
  cleanup = new AsyncDisposableStack();
  node = cleanup.use(await temporaryNode());
});
afterEach(() => cleanup.disposeAsync());

async function listen(server: Server, where: ListenOptions = { port: 0, host: "127.0.0.1" }): Promise<number> {
  await new Promise<void>((resolve, reject) => server.once("error", reject).listen(where, resolve));
  cleanup.defer(() => void server.close());
  return (server.address() as AddressInfo).port ?? 0;
}

/** Writes a control plane's certificates to the paths that its components use. */
async function withPki(spec: NodeSpec) {
  const pki = completePki(
    {},
    {
      id: "0a1b2c3d-0000-8000-8000-000000000001",
      nodeName: "n1",
      hostName: "n1",
      addresses: ["10.0.0.1"],
      serviceIps: ["10.152.183.1"],
      clusterDomain: "c",
      extraSans: [],
    },
    {
      role: "control-plane",
      datastore: "managed",
      createAuthorities: true,
      signingKeysOnDisk: true,
      paths: { pki: spec.paths.pki, state: spec.paths.state },
      now: new Date(),
    },
  );
  const admin = pki.kubeconfigs.find(({ file }) => file === "admin.conf");
  if (admin === undefined) throw new Error("no admin.conf");
  const kubeconfig = renderKubeconfig({ server: "https://127.0.0.1:1", ...admin });
  const files = [...pki.files, { path: spec.paths.kubeconfig.admin, content: kubeconfig }];
  for (const { path, content } of files) {
    await mkdir(dirname(path), { recursive: true });
    await writeFile(path, content);
  }
  const content = (path: string) => String(files.find((file) => file.path === path)?.content);
  return {
    content,
    pair: (name: string) => ({
      cert: content(join(spec.paths.pki, `${name}.crt`)),
      key: content(join(spec.paths.pki, `${name}.key`)),
    }),
  };
}

/** Answers a unary gRPC call with an empty message and this status. */
function answer(stream: ServerHttp2Stream, status: number, message = ""): void {
  stream.respond({ ":status": 200, "content-type": "application/grpc" }, { waitForTrailers: true });
  stream.on("wantTrailers", () => stream.sendTrailers({ "grpc-status": status, "grpc-message": message }));
  stream.end(Buffer.alloc(status === 0 ? 5 : 0));
}

describe("kube-apiserver is ready", () => {
  test("when /readyz says so to the administrator over verified TLS", async () => {
    const { pair, content } = await withPki(node.spec());
    const asked: string[] = [];
    const tls = { ...pair("apiserver"), ca: content(join(node.spec().paths.pki, "client-ca.crt")), requestCert: true };
    const server = createHttpsServer({ ...tls, rejectUnauthorized: true }, (request, response) => {
      asked.push(`${request.url}`);
      response.statusCode = asked.length < 3 ? 500 : 200;
      response.end("[-]etcd failed\n");
    });
    const securePort = await listen(server);
    await kubeApiserver.ready(node.spec({ securePort }), signal);
    expect(asked).toEqual(["/readyz?verbose", "/readyz?verbose", "/readyz?verbose"]);
  });

  test("never through a server with a certificate of another CA", async () => {
    await withPki(node.spec());
    const other = await temporaryNode();
    cleanup.use(other);
    const { pair } = await withPki(other.spec());
    const securePort = await listen(createHttpsServer(pair("apiserver"), (_request, response) => response.end("ok")));
    const give = AbortSignal.timeout(500);
    await expect(kubeApiserver.ready(node.spec({ securePort }), give)).rejects.toThrow();
  });
});

describe("a component with a health endpoint is ready when it answers 200", () => {
  const ok = () =>
    createServer((request, response) => response.writeHead(request.url === "/healthz" ? 200 : 404).end("ok"));

  test("kubelet with a port of the user", async () => {
    const port = await listen(ok());
    await kubelet.ready(node.spec({ extraArgs: { kubelet: { "--healthz-port": String(port) } } }), signal);
  });

  test("kubelet with a disabled endpoint is ready at once", async () => {
    await kubelet.ready(node.spec({ extraArgs: { kubelet: { "--healthz-port": "0" } } }), signal);
  });

  test("kube-controller-manager with a self-signed certificate", async () => {
    const { pair } = await withPki(node.spec());
    const port = await listen(createHttpsServer(pair("kubelet"), (_request, response) => response.end("ok")));
    const extraArgs = { "kube-controller-manager": { "--secure-port": String(port) } };
    await kubeControllerManager.ready(node.spec({ extraArgs }), signal);
  });

  test("failed checks are in the error", async () => {
    const server = createServer((_request, response) =>
      response.writeHead(500).end("[+]ping ok\n[-]etcd failed\nhealthz check failed\n"),
    );
    const url = `http://127.0.0.1:${await listen(server)}/healthz`;
    await expect(healthy({ url, signal })).rejects.toThrow(`${url} answered 500: [-]etcd failed`);
  });

  test("an endless answer is an error", async () => {
    const server = createServer((_request, response) => response.end("x".repeat(200_000)));
    const url = `http://127.0.0.1:${await listen(server)}/healthz`;
    await expect(healthy({ url, signal })).rejects.toThrow("too long");
  });
});

describe("kube-proxy is ready", () => {
  const line = (family: string, value: string): string =>
    `kubeproxy_sync_proxy_rules_last_timestamp_seconds{ip_family="${family}"} ${value}\n`;
  const withArgs = (args: Readonly<Record<string, string>>) => node.spec({ extraArgs: { "kube-proxy": args } });

  test("when the rules of all its Pods' IP families are written", async () => {
    const answers = [line("IPv6", "1.7e+09"), line("IPv4", "0"), `# HELP\n${line("IPv4", "1.797764e+09")}`];
    let asked = 0;
    const server = createServer((request, response) => {
      expect(request.url).toBe("/metrics");
      response.end(answers[asked++]);
    });
    await kubeProxy.ready(withArgs({ "--metrics-bind-address": `0.0.0.0:${await listen(server)}` }), signal);
    expect(asked).toBe(3);
  });

  test("when it is alive and the user has disabled its metrics", async () => {
    const live = createServer((request, response) => response.writeHead(request.url === "/livez" ? 200 : 503).end());
    const health = { "--healthz-bind-address": `127.0.0.1:${await listen(live)}` };
    await kubeProxy.ready(withArgs({ "--metrics-bind-address": "", ...health }), signal);
    await kubeProxy.ready(withArgs({ "--metrics-bind-address": "", "--healthz-bind-address": "" }), signal);
  });
});

describe("containerd", () => {
  async function serve(status: number): Promise<NodeSpec> {
    const spec = node.spec();
    const { socket } = spec.paths.containerd;
    await mkdir(dirname(socket), { recursive: true });
    const server = createHttp2Server();
    server.on("stream", (stream, headers) => {
      answer(stream, headers[":path"] === "/runtime.v1.RuntimeService/Version" ? status : 2, "unknown service");
    });
    await listen(server, { path: socket });
    return spec;
  }

  test("is ready when its CRI service answers", async () => {
    await containerd.ready(await serve(0), signal);
  });

  test("fails at once without its CRI service", async () => {
    await expect(containerd.ready(await serve(12), signal)).rejects.toMatchObject({
      kind: "unavailable",
      message: "cannot use containerd: it runs without its runtime interface",
      remedy: expect.stringContaining("extra-node-containerd-config"),
    });
  });

  test("is ready later when it starts slowly", async () => {
    const ready = containerd.ready(node.spec(), signal);
    await serve(0);
    await ready;
  });
});

describe("the datastore is ready when it answers k8sd's status request", () => {
  test("over TLS with client certificates", async () => {
    const spec = node.spec();
    const { content } = await withPki(spec);
    const tls = {
      cert: content(join(spec.paths.etcdPki, "server.crt")),
      key: content(join(spec.paths.etcdPki, "server.key")),
      ca: content(join(spec.paths.etcdPki, "ca.crt")),
    };
    const asked: unknown[] = [];
    const server = createSecureServer({ ...tls, requestCert: true, rejectUnauthorized: true });
    server.on("stream", (stream, headers) => {
      asked.push(headers[":path"]);
      answer(stream, asked.length === 1 ? 14 : 0);
    });
    const clientPort = await listen(server);
    const datastore = { engine: "sqlite", endpoints: [], clientPort } as const;
    await k8sDatastore.ready(node.spec({ datastore }), signal);
    expect(asked).toEqual(["/etcdserverpb.Maintenance/Status", "/etcdserverpb.Maintenance/Status"]);
  });
});

describe("k8s-apiserver-proxy is ready when an API server shows its certificate through it", () => {
  const ended = { message: expect.stringContaining("cancelled by the test") };

  test("on a port of the user, without any permission on the API server", async () => {
    const { pair } = await withPki(node.spec());
    const server = createHttpsServer(pair("apiserver"));
    const port = await listen(server);
    const spec = node.spec({
      role: "worker",
      extraArgs: { "k8s-apiserver-proxy": { "--listen": `127.0.0.1:${port}` } },
    });
    await k8sApiserverProxy.ready(spec, signal);
  });

  test("not when the connection ends or the certificate is from another CA", async () => {
    const refusing = await listen(createTcpServer((socket) => socket.destroy()));
    const { pair } = await withPki(node.spec());
    const foreign = await listen(createHttpsServer(pair("apiserver")));
    // The same names, signed by other CAs.
    await withPki(node.spec());
    for (const securePort of [refusing, foreign]) {
      const stop = new AbortController();
      const waiting = k8sApiserverProxy.ready(node.spec({ role: "worker", securePort }), stop.signal);
      const outcome = Promise.race([waiting.then(() => "ready"), sleepFor(700, "waiting")]);
      await expect(outcome).resolves.toBe("waiting");
      stop.abort(new Error("cancelled by the test"));
      await expect(waiting).rejects.toMatchObject(ended);
    }
  });
});

test("waiting ends with the caller's signal", async () => {
  const stop = new AbortController();
  const ready = containerd.ready(node.spec(), stop.signal);
  stop.abort(new Error("cancelled by the user"));
  await expect(ready).rejects.toThrow("cancelled by the user");
});
