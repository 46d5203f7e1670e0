import { mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { describe, expect, test } from "vitest";
import { packageRelease } from "../../../packaging/archive/package.ts";
import { becomesReady, bootstrap } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import { stagedForTests } from "../../stage.ts";
import {
  createInstallHost,
  packageMs,
  servesPage,
  startWeb,
  uninstallsWithoutTrace,
  unpack,
  untouched,
} from "./install-host.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

describe.skipIf(reason !== undefined)("the release archive", { timeout: packageMs }, () => {
  test("installs a node that runs a Pod, and uninstalls it without a trace", async () => {
    const staged = await stagedForTests();
    await using out = await mkdtempDisposable(join(tmpdir(), "k8sd-archive-"));
    const archive = await packageRelease({
      out: out.path,
      images: staged.images,
      compression: 1,
      report: console.error,
    });
    const binds = [{ from: out.path, to: "/mnt/packages", readOnly: true }];
    await using machine = await createInstallHost(staged, { binds });
    const { host } = machine;
    const before = await untouched(machine);

    const installer = await unpack(host, `/mnt/packages/${basename(archive)}`);
    const { exitCode, stdout, stderr } = await host.tryRun([installer], { timeoutMs: 300_000 });
    expect([exitCode, stdout], stderr).toEqual([0, expect.stringContaining("sudo k8s bootstrap")]);
    await bootstrap(host);
    await becomesReady(host);
    await startWeb(host);
    await servesPage(host);

    await uninstallsWithoutTrace(machine, before);
  });
});
