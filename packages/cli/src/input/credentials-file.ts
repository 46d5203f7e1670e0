export interface Credentials {
  readonly id: string;
  readonly secret: string;
}

const defaultProfile = "default";

/**
 * Reads a credentials file of the AWS tools, or a file with environment variables. Like those tools, uses the profile
 * [default]. @throws Error with the reason
 */
export function parseCredentials(text: string): Credentials {
  const profiles = new Map<string, Map<string, string>>();
  let profile = "";
  for (const line of text.split("\n")) {
    const section = /^\s*\[\s*([^\]]*?)\s*\]/.exec(line)?.[1];
    if (section !== undefined) profile = section;
    const [, key, value] = /^\s*(?:export\s+)?(aws_access_key_id|aws_secret_access_key)\s*=(.*)$/i.exec(line) ?? [];
    if (key === undefined || value === undefined) continue;
    const values = profiles.get(profile) ?? new Map<string, string>();
    profiles.set(profile, values.set(key.toLowerCase(), plain(value)));
  }
  const [first, ...others] = profiles.values();
  const chosen = profiles.get(defaultProfile) ?? profiles.get("") ?? first;
  if (others.length > 0 && !profiles.has(defaultProfile) && !profiles.has("")) {
    throw new Error(
      `has several profiles (${[...profiles.keys()].join(", ")}) but not [${defaultProfile}]. Use a file with one profile`,
    );
  }
  const required = (key: string): string => {
    const value = chosen?.get(key) ?? "";
    if (value === "") throw new Error(`has no line "${key} = …"`);
    return value;
  };
  return { id: required("aws_access_key_id"), secret: required("aws_secret_access_key") };
}

/** Removes quotes and a comment at the end. */
function plain(value: string): string {
  const text = value.replace(/\s[#;].*$/, "").trim();
  return /^(["'\u2018-\u201f])(.*)["'\u2018-\u201f]$/.exec(text)?.[2] ?? text;
}
