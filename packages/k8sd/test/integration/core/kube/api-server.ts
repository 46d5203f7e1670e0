import { randomUUID } from "node:crypto";
import { once } from "node:events";
import type { IncomingMessage, ServerResponse } from "node:http";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import type { TLSSocket } from "node:tls";
import { isDeepStrictEqual } from "node:util";
import { renderKubeconfig, serverUrl } from "../../../../src/core/kube/kubeconfig.ts";
import type { KubeObject } from "../../../../src/core/kube/resources.ts";
import { completePki } from "../../../../src/core/pki/create-missing-certificates.ts";

const pki = completePki(
  {},
  {
    id: "0a1b2c3d-0000-8000-8000-000000000001",
    nodeName: "n1",
    hostName: "n1",
    addresses: ["10.0.0.5"],
    serviceIps: ["10.152.183.1"],
    clusterDomain: "cluster.local",
    extraSans: [],
  },
  {
    role: "control-plane",
    datastore: "managed",
    createAuthorities: true,
    signingKeysOnDisk: false,
    paths: { pki: "/pki", state: "/state" },
    now: new Date(),
  },
);

export interface TestApiServer extends AsyncDisposable {
  readonly kubeconfig: string;
  /** The client's common name in each request, in order. */
  readonly users: readonly string[];
  /** Writes like another client. */
  put(path: string, object: KubeObject): void;
  remove(path: string): void;
  /** Answers all changes of this path with status 422. */
  refuse(path: string | undefined): void;
  /** The paths of all objects. */
  paths(): readonly string[];
  /** Answers the next requests with this handler. */
  interpose(handler: ((answer: ServerResponse) => void) | undefined): void;
}

const collection = /^\/(api\/v1|apis\/[^/]+\/[^/]+)(\/namespaces\/[^/]+)?\/[a-z]+$/;

/** As RFC 7396 has it. */
function mergePatch<T extends object>(target: T, patch: object): T {
  const merged: Record<string, unknown> = Object.fromEntries(Object.entries(target));
  for (const [key, value] of Object.entries(patch)) {
    const old = merged[key];
    if (value === null) delete merged[key];
    else if (typeof value !== "object" || Array.isArray(value)) merged[key] = value;
    else merged[key] = mergePatch(typeof old === "object" && old !== null ? old : {}, value);
  }
  return merged as T;
}

/** A server with the parts of kube-apiserver that clients see: TLS with client certificates, versions, status objects. */
export async function startApiServer(): Promise<TestApiServer> {
  const objects = new Map<string, KubeObject>();
  const users: string[] = [];
  let revision = 1;
  let refused: string | undefined;
  let interposed: ((answer: ServerResponse) => void) | undefined;

  const collectionOf = (path: string): string => path.slice(0, path.lastIndexOf("/"));

  /** A collection without a namespace covers all namespaces. */
  const isIn = (list: string, path: string): boolean =>
    [collectionOf(path), collectionOf(path).replace(/\/namespaces\/[^/]+(?=\/)/, "")].includes(list);

  function put(path: string, object: KubeObject): KubeObject {
    revision++;
    const stored = { ...object, metadata: { ...object.metadata, resourceVersion: String(revision) } };
    objects.set(path, stored);
    return stored;
  }

  /** Writes nothing when nothing changes. */
  function apply(path: string, { metadata, ...manifest }: KubeObject, manager: string): KubeObject {
    const before = objects.get(path);
    const { resourceVersion, uid = randomUUID() } = before?.metadata ?? {};
    const next = { ...manifest, metadata: { ...metadata, uid, managedFields: [{ manager }] } };
    const same = before && isDeepStrictEqual({ ...next, metadata: { ...next.metadata, resourceVersion } }, before);
    return same ? before : put(path, next);
  }

  function send(answer: ServerResponse, code: number, body: unknown): void {
    answer.writeHead(code, { "content-type": "application/json" }).end(JSON.stringify(body));
  }

  function status(answer: ServerResponse, code: number, reason: string): void {
    send(answer, code, { kind: "Status", status: "Failure", code, reason, message: `${reason} says the server` });
  }

  async function handle(incoming: IncomingMessage, answer: ServerResponse): Promise<void> {
    const url = new URL(incoming.url ?? "/", "https://x");
    users.push(String((incoming.socket as TLSSocket).getPeerCertificate().subject.CN));
    const chunks: Buffer[] = [];
    for await (const chunk of incoming as AsyncIterable<Buffer>) chunks.push(chunk);
    const body = chunks.length === 0 ? {} : (JSON.parse(Buffer.concat(chunks).toString()) as KubeObject);
    if (interposed !== undefined) return interposed(answer);
    const path = url.pathname.replace(/\/(status|approval)$/, "");
    const found = objects.get(path);
    if (incoming.method !== "GET" && path === refused) return status(answer, 422, "Invalid");
    if (url.pathname === "/readyz") return void answer.end("ok");
    if (incoming.method === "GET" && collection.test(url.pathname)) {
      const all = [...objects].filter(([path]) => isIn(url.pathname, path)).map(([, object]) => object);
      const from = Number(url.searchParams.get("continue") ?? 0);
      const to = from + Number(url.searchParams.get("limit") ?? all.length);
      const rest = to < all.length ? { continue: String(to) } : {};
      const metadata = { resourceVersion: String(revision), ...rest };
      return send(answer, 200, { kind: "List", metadata, items: all.slice(from, to) });
    }
    if (incoming.method === "POST") {
      const path = `${url.pathname}/${body.metadata?.name}`;
      return objects.has(path) ? status(answer, 409, "AlreadyExists") : send(answer, 201, put(path, body));
    }
    if (incoming.headers["content-type"] === "application/apply-patch+yaml") {
      return send(answer, 200, apply(url.pathname, body, url.searchParams.get("fieldManager") ?? ""));
    }
    if (found === undefined) return status(answer, 404, "NotFound");
    if (incoming.method === "PATCH") return send(answer, 200, put(path, mergePatch(found, body)));
    if (incoming.method === "DELETE") {
      const { preconditions } = body as { preconditions?: { uid?: string } };
      const isOther = preconditions?.uid !== undefined && preconditions.uid !== found.metadata?.uid;
      if (isOther) return status(answer, 409, "Conflict");
      objects.delete(url.pathname);
    }
    return send(answer, 200, found);
  }

  const server = createServer(
    {
      cert: pki.pairs.apiserver?.certificate,
      key: pki.pairs.apiserver?.key,
      ca: pki.cluster["client-ca-crt"],
      requestCert: true,
      rejectUnauthorized: true,
    },
    (incoming, answer) => {
      handle(incoming, answer).catch((error: unknown) => answer.destroy(error instanceof Error ? error : undefined));
    },
  );
  server.listen(0, "127.0.0.1");
  await once(server, "listening");

  return {
    kubeconfig: renderKubeconfig({
      server: serverUrl("127.0.0.1", (server.address() as AddressInfo).port),
      certificateAuthority: pki.cluster["ca-crt"] ?? "",
      certificate: pki.pairs["admin-client"]?.certificate ?? "",
      key: pki.pairs["admin-client"]?.key ?? "",
    }),
    users,
    put,
    refuse: (path) => {
      refused = path;
    },
    paths: () => [...objects.keys()],
    remove: (path) => void objects.delete(path),
    interpose: (handler) => {
      interposed = handler;
    },
    [Symbol.asyncDispose]: async () => {
      const closed = once(server, "close");
      server.close();
      server.closeAllConnections();
      await closed;
    },
  };
}
