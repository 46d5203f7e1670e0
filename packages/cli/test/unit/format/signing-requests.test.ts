import { expect, test } from "vitest";
import { signingRequestsText } from "../../../src/format/signing-requests.ts";

test("certificate requests are listed with their state, and a reason stays plain text", () => {
  const request = (name: string, status: object) => ({
    metadata: { name },
    spec: { signerName: "s", username: "u" },
    status,
  });
  const approved = { type: "Approved" };
  const text = signingRequestsText([
    request("a", {}),
    request("b", { conditions: [approved] }),
    request("c", { conditions: [approved], certificate: "Q0VSVA==" }),
    request("d", { conditions: [approved, { type: "Failed", message: "not\n\u001bits name" }] }),
  ]);
  expect(text.split("\n").map((line) => line.split(/ {3,}/))).toEqual([
    ["NAME", "SIGNER", "REQUESTED BY", "STATE"],
    ["a", "s", "u", "waits for an approval"],
    ["b", "s", "u", "approved"],
    ["c", "s", "u", "signed"],
    ["d", "s", "u", "refused: not its name"],
  ]);
});
