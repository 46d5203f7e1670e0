import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { expect } from "vitest";
import { ensureComponents } from "../../../packaging/upstream/ensure-components.ts";
import type { Host } from "../../hosts/types.ts";

export interface AcmeServer {
  readonly directory: string;
  /** Signs the server's own certificate, in PEM. */
  readonly ca: string;
  /** The file on the host with the root of the issued certificates. */
  readonly rootFile: string;
}

/** Starts Pebble, the test server of Let's Encrypt. It checks challenges at port 80 of the names in the host's /etc/hosts. */
export async function startAcmeServer(host: Host, validSeconds: number): Promise<AcmeServer> {
  const { bin } = await ensureComponents({ testHosts: true, also: ["acme-pebble"], report: console.error });
  await host.writeFile("/opt/pebble", await readFile(join(bin, "acme", "pebble")), 0o755);
  const [certificate, privateKey, rootFile] = ["/opt/acme.crt", "/opt/acme.key", "/opt/root.crt"];
  const subject = ["-subj", "/CN=acme", "-addext", `subjectAltName=IP:${host.address}`];
  const files = ["-keyout", privateKey, "-out", certificate];
  await host.run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "1", ...subject, ...files);
  const pebble = {
    listenAddress: ":14000",
    managementListenAddress: "127.0.0.1:15000",
    certificate,
    privateKey,
    httpPort: 80,
    tlsPort: 443,
    retryAfter: { authz: 1, order: 1 },
    profiles: { default: { description: "short", validityPeriod: validSeconds } },
  };
  await host.writeFile("/opt/pebble.json", JSON.stringify({ pebble }));
  const quick = "PEBBLE_VA_NOSLEEP=1 PEBBLE_WFE_NONCEREJECT=0";
  await host.run("sh", "-c", `${quick} setsid /opt/pebble -config /opt/pebble.json >/opt/pebble.log 2>&1 </dev/null &`);
  const download = () => host.tryRun(["curl", "-fsk", "-o", rootFile, "https://127.0.0.1:15000/roots/0"]);
  await expect.poll(download, { timeout: 60_000, interval: 500 }).toMatchObject({ exitCode: 0 });
  return { directory: `https://${host.address}:14000/dir`, ca: await host.readFile(certificate), rootFile };
}
