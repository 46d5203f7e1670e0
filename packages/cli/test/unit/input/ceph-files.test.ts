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
  ])("%j names the monitors", (line, monitors) => {
    expect(readCeph(conf(line), keyring())).toEqual({ fsid, monitors, user: "admin", key });
  });

  test("may belong to a user with fewer rights", () => {
    expect(readCeph(conf("mon_host = a"), keyring(`[client.k8s]\nkey = ${key}`)).user).toBe("k8s");
  });

  test.each([
    [{ path: "ceph.conf", text: "" }, keyring(), "ceph.conf: [global] has no fsid"],
    [conf(""), keyring(), "ceph.conf: [global] has no mon_host"],
    [conf("mon_host = a"), keyring(""), "keyring: it has no section [client.NAME]"],
    [conf("mon_host = a"), keyring("[client.a]\nkey = short"), "keyring: [client.a] has no valid key"],
  ])("are refused with what is missing", (first, second, reason) => {
    expect(() => readCeph(first, second)).toThrow(reason);
  });
});
