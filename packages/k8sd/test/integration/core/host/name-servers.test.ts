import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import {
  findNameServers,
  missingNameServers,
  renderForward,
  renderResolvConf,
  withUpstream,
} from "../../../../src/core/host/name-servers.ts";

let root: string;
beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), "k8sd-dns-"));
});
afterEach(() => rm(root, { recursive: true, force: true }));

async function found(files: Readonly<Record<string, string>>) {
  for (const [path, content] of Object.entries(files)) {
    await mkdir(dirname(join(root, path)), { recursive: true });
    await writeFile(join(root, path), content);
  }
  return findNameServers(root);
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
    const own = await found({ "etc/resolv.conf": stub });
    expect(withUpstream(own, upstream).usable.map(({ address }) => address)).toEqual(["2001:db8::53", "10.0.0.54"]);
    expect(missingNameServers(withUpstream(own, upstream))).toBeUndefined();
    const usable = await found({ "etc/resolv.conf": "nameserver 10.0.0.53\n" });
    expect(withUpstream(usable, upstream)).toEqual(usable);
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
