import { writeFile } from "node:fs/promises";
import { createServer, request } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { promisify } from "node:util";
import { bounds, type EndpointName, endpoints } from "@k8sd/api-types";
import { execa } from "execa";
import { expect, test } from "vitest";
import { pythonTools } from "../../../../../test/tools/python.ts";
import { bootstrap, createNode, type TestNode } from "../subsystems/membership/join/nodes.ts";

const examples = process.env.K8SD_EXAMPLES ?? "20";

const checks = [
  ...["status_code_conformance", "content_type_conformance", "response_headers_conformance"],
  ...["response_schema_conformance", "negative_data_rejection", "missing_required_header"],
];
/** They end the cluster or the test's access to it. */
const others: readonly EndpointName[] = ["leave", "setCapiAuthToken"];

test("all answers are as the OpenAPI document says", { timeout: 3_600_000 }, async () => {
  const bin = await pythonTools("schemathesis");
  await using node = await createNode("n1");
  await bootstrap(node);
  await writeFile(node.paths.nodeToken, "node");
  await node.call("POST", endpoints.setCapiAuthToken.path, { token: "capi" });
  await using gate = await openGate(node);
  // One worker, because Python 3.11 fails when several threads parse source code.
  const argv = [
    ...["run", `${gate.url}/1.0/openapi.json`, "--url", gate.url, "--checks", checks.join(",")],
    ...["--phases", "coverage,fuzzing", "--max-examples", examples, "--seed", "1", "--no-shrink"],
    ...["--continue-on-failure", "--suppress-health-check", "all", "--request-timeout", "120"],
    ...["-H", "capi-auth-token: capi", "-H", "node-token: node"],
    ...others.flatMap((name) => ["--exclude-operation-id", name]),
  ];
  const env = { NO_COLOR: "1", COLUMNS: "160" };
  const { exitCode, all } = await execa(join(bin, "python"), [join(bin, "schemathesis"), ...argv], {
    cwd: tmpdir(),
    env,
    all: true,
    reject: false,
  });
  expect.soft(exitCode, all).toBe(0);
  expect.soft(gate.bugs).toEqual([]);
  expect((await node.call("GET", "/core/1.0/ready")).status).toBe(200);
});

/** Keys with addresses that k8sd may call. */
const called = /address|server|url|peer|endpoint|host/i;

/**
 * Forwards requests to the node's control socket. Replaces all addresses in them by its own, so that the node calls no other host.
 * It speaks no TLS, which the node reports at once.
 */
async function openGate(node: TestNode) {
  const bugs: string[] = [];
  let own = "";
  const contained = (value: unknown, key = ""): unknown => {
    if (Array.isArray(value)) return value.map((item) => contained(item, key));
    if (typeof value === "object" && value !== null) {
      return Object.fromEntries(
        Object.entries(value).map(([name, item]) => [name, contained(item, called.test(name) ? name : key)]),
      );
    }
    if (typeof value !== "string" || value === "" || key === "") return value;
    const address = /url|server/i.test(key) ? `https://${own}` : own;
    // What is too long has to stay so, because the node must refuse it.
    return value.length > bounds.text ? address.padEnd(value.length, "/") : address;
  };
  const server = createServer(async (incoming, outgoing) => {
    try {
      const given = await buffer(incoming);
      let body: string | Buffer = given;
      try {
        body = JSON.stringify(contained(JSON.parse(given.toString("utf8"))));
      } catch {
        // It is no JSON, so that no address in it is read.
      }
      const { "transfer-encoding": _chunked, ...others } = incoming.headers;
      const headers = { ...others, "content-length": Buffer.byteLength(body) };
      const { method = "", url = "" } = incoming;
      const asked = request({ socketPath: node.paths.controlSocket, method, path: url, headers }, async (answer) => {
        const content = await buffer(answer).catch(() => Buffer.alloc(0));
        const text = content.toString("utf8");
        if (text.includes('"error":"Internal Server Error'))
          bugs.push(`${method} ${url} ${body}: ${text}`.slice(0, 2_000));
        outgoing.writeHead(answer.statusCode ?? 502, answer.headers).end(content);
      });
      asked.on("error", (error) => outgoing.destroy(error));
      asked.end(body);
    } catch {
      outgoing.destroy();
    }
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  own = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  return {
    url: `http://${own}`,
    bugs,
    [Symbol.asyncDispose]: async () => {
      server.closeAllConnections();
      await promisify(server.close.bind(server))();
    },
  };
}
