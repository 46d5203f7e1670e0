import { AppError } from "@k8sd/lib/app-error.ts";
import { expect, test } from "vitest";
import { generateKey, privateKeyPem } from "../../../../../src/core/pki/keys.ts";
import { renewStoredTokens } from "../../../../../src/subsystems/certificates/rotate-ca/in-kubernetes.ts";
import { signal } from "../../membership/tokens/support.ts";

test("a Secret that cannot be changed does not keep others from getting a new token", async () => {
  const secret = (name: string) => ({ metadata: { namespace: "ci", name }, data: { token: btoa("e30.e30.x") } });
  const changed: string[] = [];
  const kube = {
    list: async () => ({ items: [secret("fixed"), secret("free")] }),
    patch: async (_resource: unknown, { name }: { name: string }) => {
      if (name === "fixed") throw new AppError("invalid", "field is immutable");
      changed.push(name);
    },
  };
  const key = privateKeyPem(generateKey());
  expect(await renewStoredTokens(key, kube as never, signal())).toEqual(["ci/fixed"]);
  expect(changed).toEqual(["free"]);
});
