import { expect, test } from "vitest";
import { signingRequestsText } from "../../../src/format/signing-requests.ts";

test("certificate requests are listed with their state, and a reason stays plain text", () => {
  const by = { signer: "s", username: "u" };
  const text = signingRequestsText([
    { ...by, name: "a", state: "pending" },
    { ...by, name: "b", state: "approved" },
    { ...by, name: "c", state: "signed" },
    { ...by, name: "d", state: "refused", reason: "not\n\u001bits name" },
  ]);
  expect(text.split("\n").map((line) => line.split(/ {3,}/))).toEqual([
    ["NAME", "SIGNER", "REQUESTED BY", "STATE"],
    ["a", "s", "u", "waits for an approval"],
    ["b", "s", "u", "approved"],
    ["c", "s", "u", "signed"],
    ["d", "s", "u", "refused: not its name"],
  ]);
});
