import { expect, test } from "vitest";
import { applyDefaults } from "../../../../src/core/config/defaults.ts";
import { emptyClusterConfig } from "../../../../src/core/config/types.ts";
import { localStorageObjects } from "../../../../src/subsystems/features/local-storage/objects.ts";

function objects(storage: object, otherDefaultClass?: string) {
  const config = applyDefaults({ ...emptyClusterConfig(), "local-storage": { enabled: true, ...storage } });
  const all = localStorageObjects({ config, otherDefaultClass });
  return (kind: string) => all.find((object) => object.kind === kind);
}

test("the StorageClass has the name that clients look for, and the configured values", () => {
  expect(objects({})("StorageClass")).toMatchObject({
    metadata: {
      name: "csi-rawfile-default",
      annotations: { "storageclass.kubernetes.io/is-default-class": "true" },
    },
    reclaimPolicy: "Delete",
  });
  expect(objects({ "reclaim-policy": "Retain", default: false })("StorageClass")).toMatchObject({
    metadata: { annotations: { "storageclass.kubernetes.io/is-default-class": "false" } },
    reclaimPolicy: "Retain",
  });
});

test("an existing default StorageClass stays the only one", () => {
  expect(objects({}, "longhorn")("StorageClass")).toMatchObject({
    metadata: { annotations: { "storageclass.kubernetes.io/is-default-class": "false" } },
  });
});

test("another Local Path Provisioner does not answer to its claims", () => {
  const find = objects({});
  const { provisioner } = find("StorageClass") as unknown as { provisioner: string };
  expect(provisioner).not.toBe("rancher.io/local-path");
  expect(JSON.stringify(find("Deployment"))).toContain(`{"name":"PROVISIONER_NAME","value":"${provisioner}"}`);
});

test("volumes are created below the configured path, with a restart of the provisioner when it changes", () => {
  const find = objects({ "local-path": "/srv/volumes" });
  const { data } = find("ConfigMap") as unknown as { data: Record<string, string> };
  expect(JSON.parse(data["config.json"] ?? "")).toEqual({
    nodePathMap: [{ node: "DEFAULT_PATH_FOR_NON_LISTED_NODES", paths: ["/srv/volumes"] }],
  });
  expect(JSON.stringify(find("Deployment"))).toContain("/srv/volumes");
});

test("the provisioner can log why a directory was not created or deleted", () => {
  const { data } = objects({})("ConfigMap") as unknown as { data: Record<string, string> };
  const { spec } = JSON.parse(data["helperPod.yaml"] ?? "") as { spec: { containers: { name: string }[] } };
  // It asks for the output of this container.
  expect(spec.containers.map(({ name }) => name)).toEqual(["helper-pod"]);
});
