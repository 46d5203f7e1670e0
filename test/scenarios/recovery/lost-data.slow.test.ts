import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { becomesReady, k8s, statusText } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Host } from "../../hosts/types.ts";
import { etcdMembers } from "../membership/join/nodes.ts";
import { createThree, epochOf, etcdctl, put, read, type Three } from "./three.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const directory = "/var/snap/k8s/common/var/lib/etcd";
const patience = { timeout: 180_000, interval: 2_000 };

/** Changes etcd's files while nothing runs, as after a power cut. */
async function damage(host: Host, command: string): Promise<void> {
  const script = `systemctl stop k8sd k8s-etcd; cd ${directory}; ${command}; systemctl --no-block start k8s-etcd k8sd`;
  await host.run("sh", "-ec", script);
}

const backups = async (host: Host): Promise<readonly string[]> =>
  (await host.run("ls", directory)).stdout.split("\n").filter((name) => name.startsWith("damaged-"));

describe.skipIf(reason !== undefined)("an etcd member that lost its data", () => {
  let three: Three;
  beforeAll(async () => {
    three = await createThree();
    await put(three.n1, "before", "kept");
  });
  afterAll(() => three?.[Symbol.asyncDispose]());

  const idOf = async (host: Host): Promise<string | undefined> =>
    (await etcdctl(three.n2, "member", "list"))
      .split("\n")
      .find((line) => line.includes(`, ${host.name},`))
      ?.split(",")[0];

  async function rejoins(host: Host, before: string | undefined): Promise<void> {
    await expect.poll(async () => (await idOf(host)) ?? before, patience).not.toBe(before);
    await expect.poll(() => etcdMembers(three.n2), patience).toEqual({ n1: "voter", n2: "voter", n3: "voter" });
    await becomesReady(host);
    expect(await read(host, "before")).toBe("kept");
    expect(await epochOf(host)).toBe(1);
  }

  test("joins again by itself when its directory is empty", async () => {
    const { n3 } = three;
    const id = await idOf(n3);
    await damage(n3, "mv data/member /root/");
    await rejoins(n3, id);
  });

  test("joins again by itself when etcd crashes on its data, which is kept", async () => {
    const { n1 } = three;
    const id = await idOf(n1);
    await damage(
      n1,
      "dd if=/dev/urandom of=data/member/snap/db bs=4096 seek=2 count=64 conv=notrunc; echo 1 > data/mark",
    );
    await rejoins(n1, id);
    const [backup] = await backups(n1);
    expect((await n1.run("cat", `${directory}/${backup}/mark`)).stdout).toBe("1\n");
  });

  test("changes nothing without a quorum, says what to do, and joins when the quorum is back", async () => {
    const { n1, n2, n3 } = three;
    const [id, before] = [await idOf(n3), await backups(n3)];
    await n1.cutPower();
    await damage(n3, "truncate -s 100 data/member/snap/db");
    const advice = "Start n1; if that is not possible, run 'k8s recover' on n2";
    await expect.poll(() => statusText(n3), patience).toContain(advice);
    const refused = await k8s(n3, ["recover", "--yes"]);
    expect(refused.exitCode).toBe(1);
    expect(refused.stderr).toContain("etcd cannot start with its data");
    expect((await k8s(n2, ["recover"])).stderr).toContain("Add --yes");
    expect(await backups(n3)).toEqual(before);
    // An empty member must not complete the quorum: n1 may have writes that n2 lacks.
    await damage(n3, "mv data /root/second");
    await expect
      .poll(() => statusText(n3).catch(String), patience)
      .toContain("is missing or unreadable. This node joins");
    await expect(read(n2, "before")).rejects.toThrow();
    await n1.boot();
    await expect.poll(() => read(n2, "before").catch(String), patience).toBe("kept");
    await rejoins(n3, id);
  });
});
