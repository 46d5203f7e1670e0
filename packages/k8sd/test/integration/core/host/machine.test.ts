import { mkdir, readdir, readFile, rm, stat, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { exists } from "@k8sd/lib/read-file.ts";
import { afterEach, beforeEach, describe, expect, test } from "vitest";

import { silentLog } from "../../../../src/core/host/log.ts";
import { removeTuning, tuneSystem } from "../../../../src/core/host/sysctl.ts";
import { createTestHost, type TestHost } from "../../../support/fake-host.ts";

let host: TestHost;
beforeEach(async () => {
  host = await createTestHost();
});
afterEach(() => host[Symbol.asyncDispose]());

async function put(path: string, content: string, mode = 0o644): Promise<void> {
  await mkdir(dirname(path), { recursive: true });
  await writeFile(path, content, { mode });
}
const modeOf = async (path: string): Promise<number> => (await stat(path)).mode & 0o7777;

const sysctls = { "fs.inotify.max_user_instances": 1024, "fs.inotify.max_user_watches": 1_048_576 };
const signal = AbortSignal.timeout(30_000);

describe("kernel settings", () => {
  const tune = (begin: boolean) =>
    tuneSystem(
      {
        paths: host.paths,
        needs: { modules: [], sysctls, sparesBridges: false },
        routerLinks: ["eth0.7", "wlan0"],
        begin,
        procSys: join(host.root, "proc/sys"),
      },
      { run: host.run, log: silentLog },
      signal,
    );
  const live = (name: string): string => join(host.root, "proc/sys/fs/inotify", name);

  beforeEach(async () => {
    await put(live("max_user_instances"), "128\n");
    await put(live("max_user_watches"), "2000000\n");
    await put(join(host.root, "etc/sysctl.d/99-sysctl.conf"), "fs.inotify.max_user_watches = 1048577\n");
    await put(join(host.root, "usr/lib/sysctl.d/99-sysctl.conf"), "fs.inotify.max_user_instances = 9999\n");
  });

  test("are raised now and for the next boot, never lowered", async () => {
    expect(await tune(true)).toBe("changed");
    expect(await readFile(live("max_user_instances"), "utf8")).toBe("1024");
    expect(await readFile(live("max_user_watches"), "utf8")).toBe("2000000\n");
    const own = join(host.root, "etc/sysctl.d/999-k8s.conf");
    expect((await readFile(own, "utf8")).split("\n").filter((line) => line !== "" && !line.startsWith("#"))).toEqual([
      "fs.inotify.max_user_instances=1024",
    ]);
    expect(await modeOf(own)).toBe(0o600);
    expect(await tune(false)).toBe("unchanged");
  });

  test("stay unchanged when the tuning file was deleted", async () => {
    await tune(true);
    await removeTuning(host.paths);
    await writeFile(live("max_user_instances"), "128");
    expect(await tune(false)).toBe("off");
    expect(await readFile(live("max_user_instances"), "utf8")).toBe("128");
    expect(await readdir(join(host.root, "etc/sysctl.d"))).toEqual(["99-sysctl.conf"]);
  });

  test("leave no file when their first write was killed", async () => {
    const { sysctlD, modulesLoadD } = host.paths;
    await put(join(sysctlD, ".999-k8s.conf.tmp"), "");
    await put(join(modulesLoadD, ".k8sd.conf.tmp"), "");
    await removeTuning(host.paths);
    expect([await readdir(sysctlD), await readdir(modulesLoadD)]).toEqual([["99-sysctl.conf"], []]);
  });

  test("of the administrator stay in a file with a name like that of the tuning file", async () => {
    const theirs = join(host.root, "etc/sysctl.d/99-k8s.conf");
    await put(theirs, "net.ipv4.ip_forward = 1\n");
    expect(await tune(false)).toBe("off");
    expect(await tune(true)).toBe("changed");
    expect(await readdir(dirname(theirs))).toEqual(["99-k8s.conf", "99-sysctl.conf", "999-k8s.conf"]);
    await removeTuning(host.paths);
    expect(await readdir(dirname(theirs))).toEqual(["99-k8s.conf", "99-sysctl.conf"]);
    expect(await readFile(theirs, "utf8")).toBe("net.ipv4.ip_forward = 1\n");
  });

  test("let the machine still learn IPv6 routes from routers while it forwards packets", async () => {
    const accepts = (link: string): string => join(host.root, "proc/sys/net/ipv6/conf", link, "accept_ra");
    await put(accepts("eth0.7"), "1\n");
    await put(accepts("wlan0"), "0\n");
    await tune(true);
    expect([await readFile(accepts("eth0.7"), "utf8"), await readFile(accepts("wlan0"), "utf8")]).toEqual(["2", "0\n"]);
    const own = await readFile(join(host.root, "etc/sysctl.d/999-k8s.conf"), "utf8");
    expect(own).toContain("net/ipv6/conf/eth0.7/accept_ra=2\n");
    expect(own).not.toContain("wlan0");
    expect(await tune(false)).toBe("unchanged");
  });

  test("that the kernel does not have are skipped", async () => {
    await rm(join(host.root, "proc"), { recursive: true });
    expect(await tune(true)).toBe("changed");
  });
});

describe("kernel modules", () => {
  const bridge = (name: string): string => join(host.root, "proc/sys/net/bridge", name);
  const filters = ["bridge-nf-call-iptables", "bridge-nf-call-ip6tables"];
  const own = (): string => join(host.root, "etc/sysctl.d/1-k8s.conf");
  const loaded: string[] = [];
  const tune = (begin: boolean, sparesBridges = true) =>
    tuneSystem(
      {
        paths: host.paths,
        needs: { modules: ["br_netfilter", "absent"], sysctls: {}, sparesBridges },
        routerLinks: [],
        begin,
        procSys: join(host.root, "proc/sys"),
      },
      {
        log: silentLog,
        run: async ([program = "", module = ""]) => {
          expect(program).toBe("modprobe");
          loaded.push(module);
          if (module === "absent") throw new Error("not found");
          // A module that is there already keeps its settings.
          for (const name of filters) if (!(await exists(bridge(name)))) await put(bridge(name), "1\n");
          return { exitCode: 0, stdout: "", stderr: "" };
        },
      },
      signal,
    );

  test("are loaded now and at each boot, and the firewall of other bridges stays off", async () => {
    await tune(true);
    expect(loaded).toEqual(["br_netfilter", "absent"]);
    const list = join(host.root, "etc/modules-load.d/k8sd.conf");
    expect((await readFile(list, "utf8")).split("\n").slice(1)).toEqual(["br_netfilter", "absent", ""]);
    for (const name of filters) expect(await readFile(bridge(name), "utf8")).toMatch(/^0/);
    const written = await readFile(own(), "utf8");
    for (const name of filters) expect(written).toContain(`net.bridge.${name}=0\n`);
    // The module is there at the next start.
    await tune(false);
    expect(await readFile(own(), "utf8")).toBe(written);
    await removeTuning(host.paths);
    expect([await readdir(dirname(list)), await readdir(dirname(own()))]).toEqual([[], []]);
  });

  test("that an earlier cluster left behind do not switch on the firewall of other bridges at the next boot", async () => {
    await tune(true);
    const written = await readFile(own(), "utf8");
    await removeTuning(host.paths);
    await tune(true);
    expect(written).toContain("net.bridge.bridge-nf-call-iptables=0\n");
    expect(await readFile(own(), "utf8")).toBe(written);
  });

  test("let the firewall see the Pods of another network after a cluster with the built-in one", async () => {
    await tune(true);
    await removeTuning(host.paths);
    await tune(true, false);
    for (const name of filters) expect(await readFile(bridge(name), "utf8")).toMatch(/^1/);
    expect(await readFile(own(), "utf8")).not.toContain("net.bridge");
  });

  test("that were already loaded keep their settings", async () => {
    for (const name of filters) await put(bridge(name), "1\n");
    await tune(true);
    for (const name of filters) expect(await readFile(bridge(name), "utf8")).toBe("1\n");
    expect(await readFile(own(), "utf8")).not.toContain("net.bridge");
  });
});
