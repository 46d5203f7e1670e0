import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import {
  findNameServers,
  forPods,
  missingNameServers,
  renderForward,
  renderResolvConf,
} from "../../../../src/core/host/name-servers.ts";

let root: string;
beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), "k8sd-dns-"));
});
afterEach(() => rm(root, { recursive: true, force: true }));

const v4 = "10.1.0.0/16";
const v6 = "fd01::/48";

async function found(files: Readonly<Record<string, string>>, podCidrs = [v4, v6], upstream: string[] = []) {
  for (const [path, content] of Object.entries(files)) {
    await mkdir(dirname(join(root, path)), { recursive: true });
    await writeFile(join(root, path), content);
  }
  return forPods(await findNameServers(root), podCidrs, upstream);
}

const stub = "nameserver 127.0.0.53\noptions edns0 trust-ad\nsearch example.lan\n";

describe("the name servers for Pods", () => {
  test.each<[string, Record<string, string>, string]>([
    ["are the machine's", { "etc/resolv.conf": "nameserver 10.0.0.53\n" }, "nameserver 10.0.0.53\n"],
    [
      "are those behind systemd's stub",
      { "etc/resolv.conf": stub, "run/systemd/resolve/resolv.conf": "nameserver 10.0.0.53\nsearch office.lan\n" },
      "search office.lan\nnameserver 10.0.0.53\n",
    ],
    [
      "are those behind NetworkManager's dnsmasq",
      {
        "etc/resolv.conf": "nameserver 127.0.0.1\n",
        "run/NetworkManager/no-stub-resolv.conf": "nameserver 10.0.0.53\n",
      },
      "nameserver 10.0.0.53\n",
    ],
    [
      "are those that dnsmasq's configuration refers to",
      {
        "etc/resolv.conf": "search example.lan\nnameserver ::1\n",
        "etc/dnsmasq.conf": "# resolv-file=/etc/no\nresolv-file=/etc/upstream\n",
        "etc/upstream": "nameserver 10.0.0.53\n",
      },
      "search example.lan\nnameserver 10.0.0.53\n",
    ],
    [
      "do not include a stub beside others, nor an address of one interface",
      { "etc/resolv.conf": "nameserver 127.0.0.1\nnameserver fe80::1%eth0\nnameserver 2001:db8::53\n" },
      "nameserver 2001:db8::53\n",
    ],
    [
      "are three different ones at most",
      { "etc/resolv.conf": ["1", "2", "1", "3", "4"].map((n) => `nameserver 10.0.0.${n}\n`).join("") },
      "nameserver 10.0.0.1\nnameserver 10.0.0.2\nnameserver 10.0.0.3\n",
    ],
    ["are none behind a stub alone", { "etc/resolv.conf": stub }, "options edns0 trust-ad\nsearch example.lan\n"],
    ["are none without any, in a file that is not empty", {}, "options ndots:1\n"],
  ])("%s", async (_name, files, expected) => {
    expect(renderResolvConf(await found(files))).toBe(expected);
  });

  test("are missing only where the machine itself has one", async () => {
    expect(missingNameServers(await found({}))).toBeUndefined();
    expect(missingNameServers(await found({ "etc/resolv.conf": "nameserver 10.0.0.53\n" }))).toBeUndefined();
    expect(missingNameServers(await found({ "etc/resolv.conf": stub }))).toContain(
      "/etc/resolv.conf names 127.0.0.53, which only this machine reaches. Set one with 'k8s set dns.upstream-nameservers=",
    );
  });

  test("come from the cluster's configuration when the machine has none for them", async () => {
    const upstream = ["/etc/resolv.conf", "10.0.0.9:5353", "[2001:db8::53]:53", "10.0.0.54"];
    const behindStub = await found({ "etc/resolv.conf": stub }, [v4, v6], upstream);
    expect(behindStub.usable.map(({ address }) => address)).toEqual(["2001:db8::53", "10.0.0.54"]);
    expect(missingNameServers(behindStub)).toBeUndefined();
    const own = await found({ "etc/resolv.conf": "nameserver 10.0.0.53\n" }, [v4, v6], upstream);
    expect(renderResolvConf(own)).toBe("nameserver 10.0.0.53\n");
  });

  const ipv6 = ["1", "2", "3"].map((n) => `nameserver 2001:db8::${n}\n`).join("");

  test("are of the Pods' IP families, also behind three others", async () => {
    const files = { "etc/resolv.conf": `${ipv6}nameserver 10.0.0.53\n` };
    const chosen = await found(files, [v4]);
    expect(renderResolvConf(chosen)).toBe("nameserver 10.0.0.53\n");
    expect(renderForward(chosen, [], undefined)).toContain("forward . 10.0.0.53 {");
    expect(missingNameServers(chosen)).toBeUndefined();
    expect(renderResolvConf(await found(files, [v6]))).toBe(ipv6);
  });

  test("are missing when all are of the other family, which stay for Pods on the host's network", async () => {
    const chosen = await found({ "etc/resolv.conf": ipv6 }, [v4]);
    expect(missingNameServers(chosen)).toContain("/etc/resolv.conf names 2001:db8::1, but Pods have no IPv6 address.");
    expect(renderResolvConf(chosen)).toBe(ipv6);
    const set = await found({ "etc/resolv.conf": ipv6 }, [v4], ["2001:db8::53", "10.0.0.54"]);
    expect([renderResolvConf(set), missingNameServers(set)]).toEqual(["nameserver 10.0.0.54\n", undefined]);
  });
});

describe("CoreDNS's upstream servers", () => {
  const machine = { "etc/resolv.conf": "nameserver 10.0.0.53\nnameserver 10.152.183.10\n" };
  const own = "10.152.183.10";
  const none = "# This machine has no name server for Pods.\n";
  const to = (servers: string) => `forward . ${servers} {\n    policy sequential\n}\n`;
  test.each([
    ["are the machine's, without CoreDNS itself", machine, [], to("10.0.0.53")],
    ["follow the setting", machine, ["10.0.0.1:5353", "/etc/resolv.conf"], to("10.0.0.1:5353 10.0.0.53")],
    ["are only those of the setting", machine, ["tls://9.9.9.9"], to("tls://9.9.9.9")],
    ["are none behind a stub alone", { "etc/resolv.conf": stub }, ["/etc/resolv.conf"], none],
  ])("%s", async (_title, files, upstream, expected) => {
    expect(renderForward(await found(files), upstream, own)).toBe(expected);
  });
});
