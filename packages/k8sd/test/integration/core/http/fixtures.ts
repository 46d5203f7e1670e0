import { createHash, X509Certificate } from "node:crypto";
import { mkdtemp, rm } from "node:fs/promises";
import { type IncomingHttpHeaders, type RequestOptions, request as requestHttp } from "node:http";
import { type Agent, request as requestHttps } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { TLSSocket } from "node:tls";
import { type ClusterStatus, type EndpointName, type Envelope, endpoints, type OperationEvent } from "@k8sd/api-types";
import { pino } from "pino";
import { createHttpApp } from "../../../../src/core/http/app.ts";
import { answersText, type Endpoint } from "../../../../src/core/http/endpoint.ts";
import type { Gatekeeper } from "../../../../src/core/http/gatekeeper.ts";
import { type Listener, listenTls, listenUnix, type TlsKeyPair } from "../../../../src/core/http/listeners.ts";
import { createRequestMetrics } from "../../../../src/core/http/request-metrics.ts";
import type { OperationsApi } from "../../../../src/core/operations/api.ts";
import type { OperationRun } from "../../../../src/core/operations/runner.ts";
import { selfSign } from "../../../../src/core/pki/certificate.ts";
import { generateKey, keyFingerprint, privateKeyPem } from "../../../../src/core/pki/keys.ts";
import { operationRoutes } from "../../../../src/daemon/routes/operations.ts";
import { type ServerState, serverRoutes } from "../../../../src/daemon/routes/server.ts";
import type { AuthApi } from "../../../../src/subsystems/auth/api.ts";
import { capiRoutes } from "../../../../src/subsystems/auth/capi-routes.ts";
import { tokenRoutes } from "../../../../src/subsystems/auth/token-routes.ts";
import { webhookRoutes } from "../../../../src/subsystems/auth/webhook-routes.ts";
import type { ConfigurationApi } from "../../../../src/subsystems/configuration/api.ts";
import { configurationRoutes } from "../../../../src/subsystems/configuration/routes.ts";
import type { MembershipApi } from "../../../../src/subsystems/membership/api.ts";
import { bootstrapRoutes } from "../../../../src/subsystems/membership/routes/bootstrap.ts";
import type { StatusApi } from "../../../../src/subsystems/status/api.ts";
import { statusRoutes } from "../../../../src/subsystems/status/routes.ts";

export const sha256 = (text: string | Uint8Array) => createHash("sha256").update(text).digest();
export const fingerprint = (pem: string) => sha256(new X509Certificate(pem).raw).toString("hex");
export const keyOf = (pem: string) => keyFingerprint(new X509Certificate(pem).publicKey);

export function keyPair(commonName: string, now = new Date()): TlsKeyPair {
  const key = generateKey();
  const names = { dns: [commonName], ip: ["127.0.0.1"] };
  const template = {
    subject: { commonName },
    names,
    usages: ["server", "client"] as const,
    lifetimeMs: 86_400_000,
    now,
  };
  return { cert: selfSign(template, key), key: privateKeyPem(key) };
}

const featureStatus = { enabled: false, message: "", version: "", "updated-at": "0001-01-01T00:00:00Z" };
export const clusterStatus: ClusterStatus = {
  ready: true,
  members: [{ name: "n1", address: "10.0.0.1:6400", "cluster-role": "control-plane", "datastore-role": "voter" }],
  config: {},
  datastore: { type: "sqlite" },
  dns: featureStatus,
  network: featureStatus,
  "load-balancer": featureStatus,
  ingress: featureStatus,
  gateway: featureStatus,
  "metrics-server": featureStatus,
  "local-storage": featureStatus,
};

/** What the server and the routes that these tests call are built from. */
export type Fakes = Gatekeeper &
  ServerState &
  AuthApi &
  ConfigurationApi &
  Pick<StatusApi, "clusterStatus" | "localNode"> &
  Pick<MembershipApi, "bootstrap"> & {
    readonly operations: OperationsApi;
    /** Replace the stand-ins of their endpoints. */
    readonly routes: readonly Endpoint[];
  };

/** APIs that respond immediately. Tests replace some of their methods. */
export function fakes(change: Partial<Fakes> = {}): Fakes {
  return {
    databaseStatus: () => "Database is online",
    ready: () => true,
    metrics: async () => "k8sd_datastore_up 1\n",
    identity: () => ({ name: "n1", address: "" }),
    isWorker: () => false,
    trustedKeys: () => new Set(),
    workerKeys: () => new Set(),
    isMember: () => false,
    headerTokenHash: async (header) => sha256(`${header}-secret`),
    createToken: async ({ username }) => `token::${username}`,
    revokeToken: async () => {},
    revokeAllTokens: async () => 0,
    checkToken: async (token) => (token === "good" ? { username: "ann", groups: ["dev"] } : undefined),
    setCapiAuthToken: async () => {},
    revokeCapiAuthToken: async () => false,
    clusterStatus: async () => clusterStatus,
    localNode: async () => ({ status: { name: "n1", "cluster-role": "control-plane" }, taints: [""] }),
    bootstrap: () => run([], { name: "n1", address: "10.0.0.1:6400" }),
    kubeconfig: async (server) => `server: ${server}`,
    clusterConfig: async () => ({ status: {}, datastore: { type: "sqlite" } }),
    configure: () => run([], {}),
    operations: { list: () => [], get: () => undefined, follow: () => undefined, cancel: () => false },
    routes: [],
    ...change,
  };
}

/** The real routes over the fakes, then a stand-in with the table's access rules for each endpoint. The first route wins. */
function routesOf(apis: Fakes): readonly Endpoint[] {
  return [
    ...apis.routes,
    ...serverRoutes(apis),
    ...operationRoutes(apis.operations),
    ...tokenRoutes(apis),
    ...webhookRoutes(apis),
    ...capiRoutes(apis),
    ...configurationRoutes(apis),
    ...bootstrapRoutes(apis),
    ...statusRoutes({ clusterStatus: apis.clusterStatus, localNode: apis.localNode } as StatusApi, apis).filter(
      ({ path }) => /\/(cluster|status|node)$/.test(path),
    ),
    ...(Object.keys(endpoints) as EndpointName[]).map((name) => answersText(name, "text/plain", async () => name)),
  ];
}

export function run<R>(events: OperationEvent[], result: R | Promise<R>): OperationRun<R> {
  return {
    id: "op-1",
    result: Promise.resolve(result),
    events: (async function* () {
      yield* events;
    })(),
  };
}

export interface Server extends AsyncDisposable {
  readonly socket: string;
  readonly tls: Listener & { reload(pair: TlsKeyPair): void };
  readonly closing: AbortController;
}

/** Serves the API on a unix socket and a TLS port. */
export async function serve(apis: Fakes, o: { pair?: TlsKeyPair; requestTimeoutMs?: number } = {}): Promise<Server> {
  const directory = await mkdtemp(join(tmpdir(), "http-"));
  const closing = new AbortController();
  const options = o.requestTimeoutMs === undefined ? {} : { requestTimeoutMs: o.requestTimeoutMs };
  const app = createHttpApp(options, {
    rows: routesOf(apis),
    gatekeeper: apis,
    log: pino({ level: "silent" }),
    closing: closing.signal,
    now: Date.now,
    requests: createRequestMetrics(),
  });
  const unix = await listenUnix({ path: join(directory, "control.socket") }, app.listener("unix"));
  const tls = await listenTls({ host: "127.0.0.1", port: 0, ...(o.pair ?? keyPair("n1")) }, app.listener("tls"));
  return {
    socket: unix.address,
    tls,
    closing,
    [Symbol.asyncDispose]: async () => {
      await Promise.all([unix.close(0), tls.close(0)]);
      await rm(directory, { recursive: true, force: true });
    },
  };
}

export interface Answer {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  /** Whether the TLS session of an earlier connection was resumed. */
  readonly resumed: boolean;
  readonly text: string;
  /** The text as an envelope; an empty object when it is not JSON. */
  readonly json: Envelope;
}

export interface Call {
  readonly body?: string | object;
  readonly headers?: Readonly<Record<string, string>>;
  readonly client?: TlsKeyPair;
  readonly agent?: Agent;
}

/** One request over the unix socket (a path) or TLS (an `ip:port`). */
export function call(to: string, method: string, path: string, o: Call = {}): Promise<Answer> {
  const [host, port] = to.split(":");
  const where: RequestOptions = to.startsWith("/") ? { socketPath: to } : { host, port };
  const secure = to.startsWith("/") ? undefined : { rejectUnauthorized: false, ...o.client };
  const body = o.body === undefined ? "" : typeof o.body === "string" ? o.body : JSON.stringify(o.body);
  const headers = { ...(body === "" ? {} : { "content-length": String(Buffer.byteLength(body)) }), ...o.headers };
  const options = { ...where, ...secure, method, path, headers, agent: o.agent ?? (false as const) };
  return new Promise((resolve, reject) => {
    const request = (secure === undefined ? requestHttp : requestHttps)(options, (response) => {
      let text = "";
      response.setEncoding("utf8");
      response.on("data", (chunk: string) => {
        text += chunk;
      });
      response.on("error", reject);
      response.on("end", () => {
        const resumed = response.socket instanceof TLSSocket && response.socket.isSessionReused();
        const answer = { resumed, status: response.statusCode ?? 0, headers: response.headers, text };
        resolve({
          ...answer,
          get json() {
            const isJson = response.headers["content-type"] === "application/json";
            return JSON.parse(isJson ? text : "{}") as Envelope;
          },
        });
      });
    });
    request.on("error", reject);
    request.end(body);
  });
}
