import type { UserToken } from "@k8sd/api-types";
import type { Output } from "./output.ts";
import { table } from "./table.ts";
import { wholeSeconds } from "./time.ts";
import { PlainScalar, type YamlValue } from "./yaml.ts";

const head = ["ID", "USER", "GROUPS", "EXPIRES"];

export function userTokensOutput(tokens: readonly UserToken[]): Output {
  return {
    plain: () => (tokens.length === 0 ? "No user has a token." : table([head, ...tokens.map(row)])),
    json: () => ({ tokens }),
    yaml: () => ({ tokens: tokens.map(yaml) }),
  };
}

export function createdText(token: UserToken): string {
  return `Created token ${token.id} for ${token.user}. It expires ${expiry(token)}.\n`;
}

const expiry = ({ expires }: UserToken): string => (expires === undefined ? "never" : wholeSeconds(expires));

const row = (token: UserToken): readonly string[] => [
  token.id,
  token.user,
  token.groups.join(",") || "-",
  expiry(token),
];

function yaml({ id, user, groups, expires }: UserToken): YamlValue {
  return { id, user, groups, ...(expires === undefined ? {} : { expires: new PlainScalar(expires) }) };
}
