import { type EndpointName, type EndpointSpec, endpoints } from "@k8sd/api-types";

/** A request as text, so that it can be broken anywhere. */
export interface RandomRequest {
  readonly who: "root" | "stranger";
  readonly text: string;
}

/**
 * Requests that root may send in any form: none ends the node, calls another host, or changes what `k8s status` and the
 * configuration show. A stranger is refused everywhere, so it may try every endpoint.
 */
const forRoot = [
  ...["bootstrap", "join", "removeNode", "createJoinToken", "kubeconfig", "createAuthToken", "revokeAuthToken"],
  ...["reviewToken", "reviewNodeAccess", "capiCreateJoinToken", "capiApproveCertificates", "snapRefreshStatus"],
  ...["refreshCertificatesPlan", "audit", "nodeView", "listMembers", "listOperations", "getOperation", "clusterConfig"],
] as const;

const values: readonly unknown[] = [
  ...[null, true, 0, -1, 1.5, 2 ** 63, 1e300, "", " ", "0", "\0", "\uD800", "a\nb", "../../etc/passwd", "[::1]:0"],
  ...[[], {}, [null], [[[]]], { a: { b: [1] } }, "x".repeat(10_000), Array.from({ length: 1_500 }, () => "a")],
];

/** Requests that depend only on the random numbers. @param secret the token in some of them */
export function createRandomRequests(random: () => number, secret: string): () => RandomRequest {
  const integer = (limit: number): number => Math.floor(random() * limit);
  const pick = <T>(list: readonly T[]): T => list[integer(list.length)] as T;

  function changed(body: unknown): unknown {
    if (typeof body !== "object" || body === null || random() < 0.2) return pick(values);
    const entries = Object.entries(body);
    const [key = "x", value] = pick(entries) ?? [];
    switch (integer(4)) {
      case 0:
        return Object.fromEntries(entries.filter(([name]) => name !== key));
      case 1:
        return { ...body, [pick(["no-such-key", "__proto__", key.toUpperCase()])]: pick(values) };
      default:
        return { ...body, [key]: changed(value) };
    }
  }

  /** Replaces, removes or repeats a few characters. */
  function broken(text: string): string {
    const at = integer(text.length);
    const length = integer(8);
    const piece = pick(["", "\0", "\r\n", "\r\n\r\n", "{", '"', "é", text.slice(at, at + 40), "9".repeat(30)]);
    return text.slice(0, at) + piece + text.slice(at + length);
  }

  return () => {
    const who = random() < 0.7 ? "root" : "stranger";
    const name = who === "root" ? pick(forRoot) : (pick(Object.keys(endpoints)) as EndpointName);
    const { method, path, request }: EndpointSpec = endpoints[name as EndpointName];
    let body: unknown = { ...samples[name], ...(random() < 0.3 ? { token: secret } : {}) };
    for (let changes = integer(4); changes > 0; changes -= 1) body = changed(body);
    const json = request === undefined && random() < 0.9 ? "" : (JSON.stringify(body) ?? "");
    const lines = [
      `${method} ${path.replace("{id}", pick(["none", "%00", "..", "x".repeat(3_000)]))} HTTP/1.1`,
      `Host: ${pick(["localhost", "127.0.0.1:6400", "", "a b"])}`,
      "Connection: close",
      `Content-Length: ${Buffer.byteLength(json)}`,
      ...(random() < 0.2 ? [`${pick(["capi-auth-token", "node-token", "Authorization"])}: ${secret}`] : []),
      ...(random() < 0.1 ? ["Accept: text/event-stream"] : []),
    ];
    const text = `${lines.join("\r\n")}\r\n\r\n${json}`;
    return { who, text: random() < 0.2 ? broken(text) : text };
  };
}

/** Where an empty object would end at the first check. */
const samples: Readonly<Record<string, object>> = {
  bootstrap: { name: "n9", address: "127.0.0.1:1", config: { "pod-cidr": "10.1.0.0/16", "extra-sans": ["a.example"] } },
  join: { name: "n9", address: "127.0.0.1:1", token: "none", config: "extra-sans: [a.example]" },
  removeNode: { name: "nobody", force: true },
  createJoinToken: { name: "w9", worker: true, ttl: 1e9 },
  capiCreateJoinToken: { name: "", worker: true },
  createAuthToken: { username: "ann", groups: ["dev"] },
  revokeAuthToken: { token: "token::none" },
  reviewToken: { apiVersion: "authentication.k8s.io/v1", kind: "TokenReview", spec: { token: "token::none" } },
  reviewNodeAccess: { spec: { uid: "k8sd.io/node/none" } },
  kubeconfig: { server: "10.0.0.1" },
  refreshCertificatesPlan: { certificates: ["kubelet"] },
};
