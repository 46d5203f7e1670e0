import { expect, test } from "vitest";
import { listSigningRequests } from "../../../../src/subsystems/certificates/list-signing-requests.ts";
import { fakeKube } from "../features/fake-kube.ts";

const approved = { type: "Approved" };

test.each([
  [undefined, { state: "pending" }],
  [{ conditions: [approved] }, { state: "approved" }],
  [{ conditions: [approved], certificate: "Q0VSVA==" }, { state: "signed" }],
  [{ conditions: [approved, { type: "Failed", message: "wrong name" }] }, { state: "refused", reason: "wrong name" }],
])("lists a request with the status %j as %j", async (status, state) => {
  const request = { metadata: { name: "a" }, spec: { signerName: "s", username: "u" }, status };
  const kube = fakeKube({ "certificatesigningrequests/a": request });
  expect(await listSigningRequests(kube, AbortSignal.timeout(60_000))).toEqual([
    { name: "a", signer: "s", username: "u", ...state },
  ]);
});
