import { describe, expect, test } from "vitest";
import { findPlaces } from "../../../../src/subsystems/ceph/find-places.ts";

const fsid = "9b685eff-ea73-4f42-8d89-5f7c98e19879";
const nothing = { rbdPool: undefined, fsName: undefined };
const pool = (name: string, application = "rbd", type = 1) => ({
  pool_name: name,
  type,
  application_metadata: application === "" ? {} : { [application]: {} },
});

/** A Ceph cluster; commands that the user may not run are refused. */
function ceph({ pools = [pool("k8s-rbd")], fileSystems = ["cephfs"], groups = ["csi"], refused = /^$/ } = {}) {
  const commands: string[] = [];
  const run = async (...argv: readonly string[]) => {
    const command = argv.join(" ");
    commands.push(command);
    if (refused.test(command)) throw new Error("Error EACCES: access denied");
    if (command === "osd dump") return { fsid, pools };
    if (command.startsWith("fs subvolumegroup ls")) return groups.map((name) => ({ name }));
    return command === "fs ls" ? fileSystems.map((name) => ({ name })) : undefined;
  };
  return { run, commands };
}

describe("volumes on Ceph", () => {
  test("take the places that exist", async () => {
    const { run, commands } = ceph();
    expect(await findPlaces({ fsid }, nothing, run)).toEqual({ rbdPool: "k8s-rbd", fsName: "cephfs", missing: [] });
    expect(commands).toEqual(["osd dump", "fs ls", "fs subvolumegroup ls cephfs"]);
  });

  test("get the subvolume group that the driver does not create", async () => {
    const { run, commands } = ceph({ fileSystems: ["shared"], groups: ["other"] });
    expect(await findPlaces({ fsid }, nothing, run)).toMatchObject({ fsName: "shared", missing: [] });
    expect(commands.at(-1)).toBe("fs subvolumegroup create shared csi");
  });

  test("get no file system whose subvolume group cannot be created", async () => {
    const { run } = ceph({ groups: [], refused: /subvolumegroup create/ });
    const reason = "the subvolume group csi of cephfs cannot be found or created: Error EACCES";
    const found = await findPlaces({ fsid }, nothing, run);
    expect(found).toEqual({ rbdPool: "k8s-rbd", fsName: undefined, missing: [expect.stringContaining(reason)] });
    await expect(findPlaces({ fsid }, { ...nothing, fsName: "cephfs" }, run)).rejects.toThrow(reason);
  });

  test("get their default pool, and the only file system whatever its name", async () => {
    const { run, commands } = ceph({ pools: [], fileSystems: ["shared"] });
    expect(await findPlaces({ fsid }, nothing, run)).toMatchObject({ rbdPool: "k8s-rbd", fsName: "shared" });
    expect(commands).toContain("osd pool create k8s-rbd");
    expect(commands).toContain("osd pool application enable k8s-rbd rbd");
  });

  test("finish a pool whose creation was interrupted, if the user may", async () => {
    const { run, commands } = ceph({ pools: [pool("k8s-rbd", "")], refused: /enable/ });
    expect(await findPlaces({ fsid }, nothing, run)).toMatchObject({ rbdPool: "k8s-rbd" });
    expect(commands.slice(0, 3)).toEqual(["osd dump", "osd pool application enable k8s-rbd rbd", "fs ls"]);
  });

  test("need one of both places", async () => {
    const { run } = ceph({ fileSystems: [] });
    const { fsName, missing } = await findPlaces({ fsid }, nothing, run);
    expect([fsName, missing]).toEqual([
      undefined,
      ["there is no file system cephfs. Create it with 'ceph fs volume create cephfs'"],
    ]);
    const poor = ceph({ pools: [], fileSystems: ["a", "b"], refused: /create/ });
    await expect(findPlaces({ fsid }, nothing, poor.run)).rejects.toThrow(
      "there is no pool k8s-rbd, and it cannot be created: Error EACCES: access denied; there is no file system cephfs. There are a, b",
    );
  });

  test.each([
    [{ rbdPool: "typo" }, "there is no pool typo. Create it with 'ceph osd pool create typo && rbd pool init typo'"],
    [{ fsName: "typo" }, "there is no file system typo. There are cephfs"],
    [{ rbdPool: "data" }, "the pool data belongs to cephfs"],
    [{ rbdPool: "ec" }, "the pool ec is erasure-coded, and block devices need a replicated one"],
  ])("%j is refused with the reason", async (wanted, reason) => {
    const { run, commands } = ceph({ pools: [pool("data", "cephfs"), pool("ec", "", 3)] });
    await expect(findPlaces({ fsid }, { ...nothing, ...wanted }, run)).rejects.toThrow(reason);
    expect(commands).not.toContain("osd pool create typo");
  });

  test("belong to the cluster of the configuration", async () => {
    const other = findPlaces({ fsid: fsid.replace("9", "0") }, nothing, ceph().run);
    await expect(other).rejects.toThrow(`its monitors belong to the cluster ${fsid}, not to 0b68`);
  });
});
