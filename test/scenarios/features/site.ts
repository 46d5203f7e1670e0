import { expect } from "vitest";
import { k8s, kubectl } from "../../expect-node.ts";
import type { Host } from "../../hosts/types.ts";

export const soon = { timeout: 180_000, interval: 1_000 };

/** An Ingress that leads `NAME.test` to the Service `web`. */
export function site(name: string, annotations: Record<string, string> = {}, spec: object = {}, path = "/") {
  const backend = { service: { name: "web", port: { number: 80 } } };
  return {
    apiVersion: "networking.k8s.io/v1",
    kind: "Ingress",
    metadata: { name, annotations },
    spec: { rules: [{ host: `${name}.test`, http: { paths: [{ path, pathType: "Prefix", backend }] } }], ...spec },
  };
}

export async function create(host: Host, ...items: object[]): Promise<void> {
  await host.writeFile("/tmp/site.json", JSON.stringify({ apiVersion: "v1", kind: "List", items }));
  await kubectl(host, "apply", "--validate=false", "-f", "/tmp/site.json");
}

/** The status code and the body, or curl's error, with which a node responds to a URL. */
export async function request(client: Host, node: Pick<Host, "address">, url: string, ...options: string[]) {
  const argv = [
    "curl",
    "-sSk",
    "--http1.1",
    "--max-time",
    "5",
    "--connect-to",
    `::${node.address}:`,
    "-w",
    "%{http_code}",
    ...options,
    url,
  ];
  const { stdout, stderr } = await client.tryRun(argv);
  return `${stdout.slice(-3)} ${stdout.slice(0, -3)}${stderr}`;
}

/** The notes of the status, as `k8s status` prints them. */
export async function notes(host: Host): Promise<string> {
  const { stdout, stderr } = await k8s(host, ["status"]);
  return (stdout + stderr).split("notes:")[1] ?? "";
}

export async function hasNote(host: Host, note: string | RegExp): Promise<void> {
  await expect.poll(() => notes(host), soon).toMatch(note);
}
