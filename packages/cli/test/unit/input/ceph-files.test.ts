import { describe, expect, test } from "vitest";
import { readCeph } from "../../../src/input/ceph-files.ts";

const fsid = "9b685eff-ea73-4f42-8d89-5f7c98e19879";
const key = "AQBbNaZl9ikmGxAAFqCXe0nsXMUotJTexample0==";
const conf = (monitors: string) => ({
  path: "ceph.conf",
  text: `# made by hand\n[global]\nfsid = ${fsid}\n${monitors}`,
});
const keyring = (text = `[client.admin]\n\tkey = ${key}\n\tcaps mds = "allow *"`) => ({ path: "keyring", text });

describe("Ceph's files", () => {
  test.each([
    ["mon_host = 10.0.0.1,10.0.0.2:6790", ["10.0.0.1:6789", "10.0.0.2:6790"]],
    ["mon host = 10.0.0.1 10.0.0.2 ; two", ["10.0.0.1:6789", "10.0.0.2:6789"]],
    ["mon_host = [v2:10.0.0.1:3300/0,v1:10.0.0.1:6789/0] [v2:10.0.0.2:3300/0]", ["10.0.0.1:6789", "10.0.0.2:3300"]],
    ["mon_host = [v2:[fd00::1]:3300,v1:[fd00::1]:6789]", ["[fd00::1]:6789"]],
    ["mon-host = fd00::1\r\n", ["[fd00::1]:6789"]],
    ["mon_host = [v2:10.0.0.1:3300,v1:10.0.0.1:6789],10.0.0.2,c", ["10.0.0.1:6789", "10.0.0.2:6789", "c:6789"]],
    ["mon_host = 10.0.0.1:6789/0", ["10.0.0.1:6789"]],
    [
      "mon_host = [v2:10.0.0.1,v1:10.0.0.1] v2:10.0.0.2 any:10.0.0.3",
      ["10.0.0.1:6789", "10.0.0.2:3300", "10.0.0.3:6789"],
    ],
    ["mon_host = [v2:a:40000,v1:a:40001],[v2:a:40002,v1:a:40003]", ["a:40001", "a:40003"]],
    ["mon_host = [v2:mons.example.com:3300]", ["mons.example.com:3300"]],
    ["mon_host = [fd00::1],[fd00::2]:3300/0,[[fd00::3]:6789]", ["[fd00::1]:6789", "[fd00::2]:3300", "[fd00::3]:6789"]],
    ["mon_host = a,\\\n  b", ["a:6789", "b:6789"]],
    ["mon_host = a\\;b#c", ["a:6789", "b:6789"]],
    ["mon  host = 'a b' # two", ["a:6789", "b:6789"]],
    ["# old \\\nmon_host = a", ["a:6789"]],
    ["[global] # again\nmon_host = a", ["a:6789"]],
    ["mon_host = a\n[osd] # old\nmon_host = b", ["a:6789"]],
    ["mon_host = a\n[client] # preferred by Ceph's clients\nmon_host = b", ["b:6789"]],
    ["[client.admin]\nmon_host = a\n[client]\nmon_host = b\n[client.other]\nmon_host = c", ["a:6789"]],
    ["[mon.a]\nmon addr = 10.0.0.1:6790\n[mon.b]\nmon addr = 10.0.0.2", ["10.0.0.1:6790", "10.0.0.2:6789"]],
  ])("%j names the monitors", (line, monitors) => {
    expect(readCeph(conf(line), keyring())).toEqual({ fsid, monitors, user: "admin", key });
  });

  test.each([
    ["a comment after the first [global]", `[global] # the cluster\nfsid = ${fsid}\nmon_host = a`],
    ["a [global] that is commented out", `# [global]\n; mon_host = b\n[global]\nfsid = ${fsid}\nmon_host = a`],
    ["a second [global]", `[global]\nfsid = ${fsid}\n[osd]\nmon_host = b\n[global]\nmon_host = a`],
  ])("may have %s", (_what, text) => {
    expect(readCeph({ path: "ceph.conf", text }, keyring())).toMatchObject({ fsid, monitors: ["a:6789"] });
  });

  test("may have a keyring that was copied from a terminal", () => {
    const text = `exported keyring for client.k8s\n[client.k8s] # volumes\n\tkey = "${key}"`;
    expect(readCeph(conf("mon_host = a"), keyring(text))).toMatchObject({ user: "k8s", key });
  });

  test("may belong to a user with fewer rights", () => {
    expect(readCeph(conf("mon_host = a"), keyring(`[client.k8s]\nkey = ${key}`)).user).toBe("k8s");
  });

  test.each([
    [{ path: "ceph.conf", text: "" }, keyring(), "ceph.conf: [global] has no fsid"],
    [conf(""), keyring(), "ceph.conf: [global] has no mon_host"],
    [conf("mon_host = a,\n  b"), keyring(), "ceph.conf: line 5 is neither [SECTION] nor KEY = VALUE"],
    [conf("MON_HOST = a"), keyring(), "[global] has no mon_host. Write MON_HOST in lower case"],
    [conf("mon_host = a\nfsid = 1234"), keyring(), 'fsid "1234" is not a UUID'],
    [conf("mon_host = a,mon-b=10.0.0.2:6789"), keyring(), '"mon-b=10.0.0.2:6789" is not the address of a monitor'],
    [conf("mon_host = a:67890"), keyring(), '"a:67890" is not the address of a monitor'],
    [conf("mon_host = a"), keyring(""), "keyring: it has no section [client.NAME]"],
    [conf("mon_host = a"), keyring("[client.a]\nkey = short"), "keyring: [client.a] has no valid key"],
  ])("are refused with what is missing", (first, second, reason) => {
    expect(() => readCeph(first, second)).toThrow(reason);
  });
});
