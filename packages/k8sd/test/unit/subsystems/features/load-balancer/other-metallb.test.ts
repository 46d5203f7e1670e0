import { expect, test } from "vitest";
import { refuseOtherMetallb } from "../../../../../src/subsystems/features/load-balancer/other-metallb.ts";
import { fakeKube } from "../fake-kube.ts";

const deployment = (namespace: string, manager: string) => ({
  metadata: { name: "controller", namespace, managedFields: [{ manager }] },
});

test("a MetalLB that others deployed is refused, k8sd's own is not", async () => {
  const signal = AbortSignal.timeout(1000);
  const own = { "deployments/controller": deployment("metallb-system", "k8sd") };
  await refuseOtherMetallb(fakeKube(own), signal);
  const others = { ...own, "deployments/metallb-controller": deployment("default", "helm") };
  await expect(refuseOtherMetallb(fakeKube(others), signal)).rejects.toThrow(
    "MetalLB runs already in the Namespace default",
  );
});
