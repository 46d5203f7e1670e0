import { createHash } from "node:crypto";
import { once } from "node:events";
import { mkdir, readdir, readFile, symlink, writeFile } from "node:fs/promises";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { execa } from "execa";
import { expect, it, onTestFinished } from "vitest";
import { makeTestPki } from "../../../packages/datastore/test/support/certificates.ts";
import { downloadReleases } from "../../upstream/download-releases.ts";
import { base, createMachine, release, removeMachine, root, run } from "../install/machine.ts";
import { serve, serveFiles, temporaryDirectory } from "./support.ts";

const signal = new AbortController().signal;
const program = "#!/bin/sh\necho v1\n";
const manifest = `programs:
  tool:
    version: "1.0"
    files: [tool]
    probe: [--version]
    sources: [release]
    release:
      url: https://releases.example/{version}/{arch}/{file}
      checksum: https://releases.example/{version}/{arch}/{file}.sha256
  other: { version: "1.0", files: [other], optional: true, sources: [debian], debian: { suites: [a], packages: [b], minimum: "1", path: c } }
typeDefinitions: { directory: a, modules: {} }
hostLayer: { suites: [a], packages: [b], minimum: "1", files: [c] }
debian: { mirror: a, securityMirror: b, keyring: c, stable: [d] }
`;
const script = join(import.meta.dirname, "../../upstream/download-releases.ts");
const architecture = process.arch === "x64" ? "amd64" : process.arch;
const path = `/copies/releases.example/1.0/${architecture}/tool`;

it.each([
  ["keeps a program with the published checksum", program, undefined],
  ["refuses another program", "#!/bin/sh\necho v2\n", /its SHA-256 is .*, published is/],
])("%s", async (_title, served, error) => {
  await using directory = await temporaryDirectory();
  await writeFile(join(directory.path, "components.yaml"), manifest);
  const sum = createHash("sha256").update(program).digest("hex");
  await using server = await serveFiles(
    new Map([
      [path, served],
      [`${path}.sha256`, sum],
    ]),
  );
  const mirror = `${server.url}/copies/`;
  const downloaded = downloadReleases({ to: directory.path, mirror, signal, report: () => {} });
  if (error === undefined) {
    await downloaded;
    expect(await readFile(join(directory.path, "bin/tool"), "utf8")).toBe(program);
    expect((await readdir(directory.path)).toSorted()).toEqual(["bin", "components.yaml"]);
  } else {
    await expect(downloaded).rejects.toThrow(error);
    expect(await readdir(directory.path)).toEqual(["components.yaml"]);
  }
});

it("tries again when the connection breaks", async () => {
  await using directory = await temporaryDirectory();
  await writeFile(join(directory.path, "components.yaml"), manifest);
  const sum = createHash("sha256").update(program).digest("hex");
  await using server = await serve((request, response) => {
    if (server.requests.length === 1) request.socket.destroy();
    else response.end(request.url?.endsWith(".sha256") ? sum : program);
  });
  await downloadReleases({ to: directory.path, mirror: server.url, signal, report: () => {} });
  expect(await readFile(join(directory.path, "bin/tool"), "utf8")).toBe(program);
});

it("uses the proxy of the environment, as install.sh starts it", async () => {
  await using directory = await temporaryDirectory();
  await writeFile(join(directory.path, "components.yaml"), manifest);
  const sum = createHash("sha256").update(program).digest("hex");
  await using mirror = await serve((_request, response) => response.writeHead(500).end());
  await using proxy = await serve((request, response) => {
    if (request.url?.startsWith(`${mirror.url}/`)) response.end(request.url.endsWith(".sha256") ? sum : program);
    else response.writeHead(404).end();
  });
  const argv = ["--conditions=source", script, "--to", directory.path, "--mirror", mirror.url];
  await execa(process.execPath, argv, { env: { NODE_USE_ENV_PROXY: "1", http_proxy: proxy.url, no_proxy: "" } });
  expect(await readFile(join(directory.path, "bin/tool"), "utf8")).toBe(program);
});

it("trusts a mirror whose CA is in the system's store, when install.sh starts it", async () => {
  await createMachine();
  onTestFinished(removeMachine);
  const folder = await release("one");
  await writeFile(join(folder, "components.yaml"), manifest);
  await mkdir(join(folder, "lib"));
  await symlink(script, join(folder, "lib/download.js"));
  const { files } = makeTestPki(join(base, "pki"));
  const tls = { cert: await readFile(files.cert), key: await readFile(files.key) };
  const sum = createHash("sha256").update(program).digest("hex");
  await using mirror = createServer(tls, ({ url }, response) => response.end(url?.endsWith(".sha256") ? sum : program));
  await once(mirror.listen(0, "127.0.0.1"), "listening");
  const argv = [join(folder, "install.sh"), "--mirror", `https://127.0.0.1:${(mirror.address() as AddressInfo).port}`];
  // OpenSSL's variable moves the system's store.
  const install = (store: string) =>
    run(
      "env",
      `SSL_CERT_FILE=${store}`,
      "NODE_USE_SYSTEM_CA=0",
      "NODE_OPTIONS=--conditions=source",
      "no_proxy=127.0.0.1",
      ...argv,
    );
  expect(await install("/dev/null")).toMatchObject({ exitCode: 1, stderr: expect.stringMatching(/certificate/i) });
  expect(await install(files.ca)).toMatchObject({ exitCode: 0 });
  expect(await readFile(join(root, "snap/k8s/current/bin/tool"), "utf8")).toBe(program);
});
