import type { SigningRequest } from "@k8sd/api-types";
import { table } from "./table.ts";

export function signingRequestsText(requests: readonly SigningRequest[]): string {
  if (requests.length === 0) return "There are no certificate requests.";
  const rows = requests.map((request) => [request.name, request.signer, request.username, stateOf(request)]);
  return table([["NAME", "SIGNER", "REQUESTED BY", "STATE"], ...rows]);
}

function stateOf({ state, reason = "no reason is given" }: SigningRequest): string {
  if (state === "refused") return `refused: ${reason}`;
  return state === "pending" ? "waits for an approval" : state;
}
