import { expect, test } from "vitest";
import type { KubeClient } from "../../../../src/core/kube/kube-client.ts";
import { refuseEncryption } from "../../../../src/subsystems/network/refuse-encryption.ts";

const check = (annotations: Readonly<Record<string, string>>) => {
  const items = Object.entries(annotations).map(([name, value]) => ({
    metadata: { name, annotations: value === "" ? {} : { "k8sd.io/encryption": value } },
  }));
  const kube = { list: async () => ({ items }) } as unknown as Pick<KubeClient, "list">;
  return refuseEncryption(kube, AbortSignal.timeout(1_000));
};

test("encryption is refused with the reason of each node that cannot encrypt", async () => {
  await check({ n1: "possible", n2: "possible" });
  await expect(check({ n1: "possible", n2: "its kernel has no WireGuard", n3: "" })).rejects.toThrow(
    "cannot encrypt packets on all nodes: n2: its kernel has no WireGuard; n3: it has not said yet whether it can",
  );
});
