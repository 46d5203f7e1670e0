import { describe, expect, test } from "vitest";
import { cephObjects } from "../../../../src/subsystems/ceph/objects.ts";

const fsid = "9b685eff-ea73-4f42-8d89-5f7c98e19879";
const cephAt = (monitor: string) => ({ fsid, monitors: [monitor], user: "admin", key: "key" });

/** The parameters in the tables of ceph-csi's pages "CSI RBD Plugin" and "CSI CephFS plugin", and which of them are required. */
const secretParameters = ["provisioner", "node-stage"].flatMap((use) => [
  `csi.storage.k8s.io/${use}-secret-name`,
  `csi.storage.k8s.io/${use}-secret-namespace`,
]);
/** These are only in its example of a StorageClass. */
const furtherSecrets = ["controller-expand", "controller-publish"].flatMap((use) => [
  `csi.storage.k8s.io/${use}-secret-name`,
  `csi.storage.k8s.io/${use}-secret-namespace`,
]);
const documented = {
  "rbd.csi.ceph.com": {
    required: ["clusterID", "pool", ...secretParameters],
    optional: ["imageFeatures", "mapOptions", "csi.storage.k8s.io/fstype", ...furtherSecrets],
  },
  "cephfs.csi.ceph.com": {
    required: ["clusterID", "fsName", ...secretParameters],
    optional: ["kernelMountOptions", ...furtherSecrets],
  },
};

describe("the objects for Ceph's drivers", () => {
  const places = { namespace: "ceph-csi", rbdPool: "k8s-rbd", fsName: "cephfs" };
  const objectsFor = (monitor: string) => cephObjects(cephAt(monitor), places);
  type Texts = Readonly<Record<string, string>>;
  const find = (objects: ReturnType<typeof cephObjects>, name: string) => {
    const object = objects.find(({ metadata }) => metadata.name === name) ?? {};
    return object as { kind?: string; provisioner: string; parameters: Texts; data: Texts };
  };

  test.each(["10.0.0.1:6789", "10.0.0.1:3300"])(
    "have the parameters that the drivers document, with monitor %s",
    (monitor) => {
      const objects = objectsFor(monitor);
      const known = objects.map(({ metadata }) => `${metadata.namespace}/${metadata.name}`);
      for (const name of ["ceph-rbd", "cephfs"]) {
        const { provisioner, parameters } = find(objects, name);
        const { required, optional } = documented[provisioner as keyof typeof documented];
        const given = Object.keys(parameters);
        expect(given).toEqual(expect.arrayContaining(required));
        expect([...required, ...optional]).toEqual(expect.arrayContaining(given));
        // The secrets that they name are there.
        for (const key of given.filter((each) => each.endsWith("secret-name"))) {
          expect(known).toContain(`${parameters[`${key}space`]}/${parameters[key]}`);
        }
        expect(parameters.clusterID).toMatch(/^.{1,36}$/);
      }
      expect(JSON.parse(String(find(objects, "ceph-csi-config").data["config.json"]))).toEqual([
        { clusterID: fsid, monitors: [monitor] },
      ]);
    },
  );

  test("let the kernel speak the second version of the protocol where monitors know no other", () => {
    const objects = objectsFor("10.0.0.1:3300");
    expect(find(objects, "ceph-rbd").parameters.mapOptions).toBe("krbd:ms_mode=prefer-crc");
    expect(find(objects, "cephfs").parameters.kernelMountOptions).toBe("ms_mode=prefer-crc");
  });

  test("have no class for a place that does not exist", () => {
    const ceph = cephAt("10.0.0.1:6789");
    const objects = cephObjects(ceph, { ...places, fsName: undefined });
    expect([find(objects, "ceph-rbd").kind, find(objects, "cephfs").kind]).toEqual(["StorageClass", undefined]);
  });
});
