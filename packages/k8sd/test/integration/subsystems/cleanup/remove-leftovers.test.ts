import { mkdir, readdir, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { describe, expect, test } from "vitest";
import { renderPodShutdown } from "../../../../src/core/components/pod-shutdown.ts";
import { cleanAfter } from "../../../../src/subsystems/cleanup/remove-leftovers.ts";
import { temporaryNode } from "../../core/components/support.ts";

const signal = AbortSignal.timeout(30_000);

describe("what kube-proxy leaves", () => {
  /** Cleans a machine with these files, on which kube-proxy fails. Returns the commands that change something. */
  async function clean(files: Readonly<Record<string, string>>): Promise<readonly string[]> {
    await using node = await temporaryNode();
    const { paths } = node.spec();
    for (const [path, content] of Object.entries(files)) {
      await mkdir(dirname(join(node.base, path)), { recursive: true });
      await writeFile(join(node.base, path), content);
    }
    const done: string[] = [];
    const run = async ([program = "", ...argv]: readonly string[]) => {
      if (program.endsWith("kube-proxy")) done.push("kube-proxy --cleanup");
      if (program.endsWith("kube-proxy") || program === "nft") throw new Error("it failed");
      if (program.endsWith("-restore") || argv.includes("delete")) done.push([program, ...argv].join(" "));
      const isSave = program === "iptables-save";
      const stdout = isSave
        ? "*nat\n:KUBE-SERVICES - [0:0]\nCOMMIT\n"
        : argv.includes("show")
          ? " inet 10.0.0.1/32"
          : "";
      return { exitCode: 0, stdout, stderr: "" };
    };
    await cleanAfter("kube-proxy", { paths, run }, signal);
    return done;
  }
  const chains = "iptables-restore --noflush";
  const ipvs = { "sys/class/net/kube-ipvs0/mtu": "1500\n" };

  test("is removed without kube-proxy, which would empty the tables of others", async () => {
    expect(await clean({})).toEqual([chains]);
    expect(await clean({ ...ipvs, "proc/net/ip_vs": "TCP  0A000009:0050 rr\n" })).toEqual([
      chains,
      "ip link delete kube-ipvs0",
    ]);
  });

  test("is removed by kube-proxy when all virtual services are its own, and its error is not the node's", async () => {
    expect(await clean({ ...ipvs, "proc/net/ip_vs": "TCP  0A000001:0050 rr\n" })).toEqual([
      chains,
      "kube-proxy --cleanup",
    ]);
  });
});

test("containerd leaves no settings of Pods for systemd, which an upgraded node has not recorded", async () => {
  await using node = await temporaryNode();
  const spec = node.spec();
  const files = renderPodShutdown(spec);
  expect(files).toHaveLength(1);
  for (const { path, content } of files) {
    await mkdir(dirname(path), { recursive: true });
    await writeFile(path, content);
  }
  const run = async () => ({ exitCode: 0, stdout: "", stderr: "" });
  await cleanAfter("containerd", { paths: spec.paths, run }, signal);
  expect(await readdir(spec.paths.systemdUnits)).toEqual([]);
});
