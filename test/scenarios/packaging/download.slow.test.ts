import { mkdir, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { packageRelease } from "../../../packaging/archive/package.ts";
import { becomesReady, bootstrap } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import { killGroup } from "../../hosts/exec.ts";
import type { Host } from "../../hosts/types.ts";
import { stagedForTests } from "../../stage.ts";
import {
  createInstallHost,
  giveImages,
  type InstallHost,
  packageMs,
  servesPage,
  startWeb,
  type Untouched,
  uninstallsWithoutTrace,
  unpack,
  untouched,
} from "./install-host.ts";
import { makeMirror } from "./mirror.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const packages = "/mnt/packages";
const mirror = "http://127.0.0.1:8080";

describe.skipIf(reason !== undefined)("an archive without the programs of Kubernetes", () => {
  let out: string;
  let machine: InstallHost;
  let host: Host;
  let before: Untouched;
  let server: ReturnType<Host["spawn"]>;
  const install = () => host.tryRun(["/root/k8sd/install.sh", "--mirror", mirror], { timeoutMs: 600_000 });

  beforeAll(async () => {
    const staged = await stagedForTests();
    out = await mkdtemp(join(tmpdir(), "k8sd-download-"));
    const file = await packageRelease({ out, components: false, compression: 1, report: console.error });
    await mkdir(join(out, "mirror"));
    await makeMirror(join(out, "mirror"), staged.snap);
    machine = await createInstallHost(staged, { binds: [{ from: out, to: packages, readOnly: true }] });
    host = machine.host;
    before = await untouched(machine);
    await giveImages(host, staged);
    await unpack(host, join(packages, basename(file)));
  }, packageMs);
  afterAll(async () => {
    await machine?.[Symbol.asyncDispose]();
    if (out !== undefined) await rm(out, { recursive: true, force: true });
  });

  test("leaves nothing when a download fails, and says why", async () => {
    const { exitCode, stderr } = await install();
    expect(exitCode).toBe(1);
    expect(stderr).toContain(`cannot download ${mirror}/`);
    expect(stderr).toContain("the programs of Kubernetes cannot be downloaded");
    expect((await host.run("ls", "-A", "/snap/k8s")).stdout).toBe("");
  });

  test("gives a Ready node with the programs of a mirror", async () => {
    server = host.spawn(["busybox", "httpd", "-f", "-p", "127.0.0.1:8080", "-h", join(packages, "mirror")]);
    const { exitCode, stderr } = await install();
    expect(exitCode, stderr).toBe(0);
    await bootstrap(host);
    await becomesReady(host);
    await startWeb(host);
    await servesPage(host);
  });

  test("is uninstalled without a trace", async () => {
    killGroup(server);
    await uninstallsWithoutTrace(machine, before);
  });
});
