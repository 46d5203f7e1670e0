import type { AuthorityRotation } from "@k8sd/api-types";
import type { Output } from "./output.ts";
import type { YamlValue } from "./yaml.ts";

export function rotationOutput(state: AuthorityRotation): Output {
  return {
    plain: () => `${rotationText(state)}${state.paused ? " The next step waits for 'k8s certs rotate'." : ""}`,
    notes: () => notesOf(state),
    json: () => state,
    yaml: () => state as unknown as YamlValue,
  };
}

function notesOf({ external, "api-key-kept-for": outdated }: AuthorityRotation): string {
  return [
    external.length > 0 && `k8sd did not create these CAs and does not replace them: ${external.join(", ")}.\n`,
    outdated &&
      `The key of k8sd's API was not replaced, because these nodes had an earlier release: ${outdated.join(", ")}. Upgrade them, and run 'k8s certs rotate' again.\n`,
  ]
    .filter(Boolean)
    .join("");
}

function rotationText(state: AuthorityRotation): string {
  const { "waiting-for": names, "finish-from": from } = state;
  const waiting = names.length === 0 ? "" : ` Waiting for ${names.join(", ")}.`;
  switch (state.phase) {
    case "none":
      return "The cluster has one key for service accounts and one of each CA.";
    case "seal":
      return `Step 1 of 4: a new key encrypts the cluster's secrets.${waiting}`;
    case "trust":
      return `Step 2 of 4: all nodes learn the new key and CAs.${waiting}`;
    case "sign":
      return `Step 3 of 4: the new key signs the tokens of service accounts.${waiting}`;
    case "issue":
      return from === undefined
        ? `Step 4 of 4: the new CAs sign the certificates of all nodes.${waiting}`
        : `All nodes use the new key and CAs. The old ones are still valid: end them with 'k8s certs rotate --finish' from ${from} on.`;
    case "revert":
      return `The old key and CAs are in use again. The new ones end within two days.${waiting}`;
    case "done":
      return `The old key and CAs are ending.${waiting}`;
  }
}
