import { AppError } from "@k8sd/lib/app-error.ts";
import { expect, test } from "vitest";
import type { ComponentSpec, NodeSpec } from "../../../../src/core/components/component.ts";
import { awaitService } from "../../../../src/core/node/await-service.ts";

const services = { status: async () => ({ state: "running" as const, restarts: 0 }), logs: async () => ["replaying"] };

/** A program that is ready when it was waited for this often. */
function slowComponent(waits: number) {
  let waited = 0;
  const ready = async (): Promise<void> => {
    waited += 1;
    if (waited < waits) throw new AppError("timeout", "cannot see slow ready within 60 s");
  };
  return { name: "slow", ready } as unknown as ComponentSpec;
}

test("awaitService waits as long as its caller has patience, also when the component gives up earlier", async () => {
  const wait = (patienceMs?: number) =>
    awaitService(slowComponent(3), {} as NodeSpec, services, AbortSignal.timeout(60_000), patienceMs);
  await expect(wait(60_000)).resolves.toBeUndefined();
  await expect(wait()).rejects.toThrow(
    "cannot see slow ready within 60 s; its state is running, its log says: replaying",
  );
});
