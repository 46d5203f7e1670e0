import { join } from "node:path";
import { namesIn, readTextOrEmpty } from "@k8sd/lib/read-file.ts";
import type { Paths } from "../../../core/host/paths.ts";

export const hidden = "(secret)";

/** Shorter texts would also match harmless words. */
const shortestSecret = 8;

const name = "(?:token|password|passwd|secret|credential|(?:api|access|private|client|encryption|seal)[-_]?key)";
/** The path of a file, a switch, a number and a duration are no secrets. */
const harmless = "[\"'/\\s(]|$|(?:true|false|null|none|\\d{1,6}[a-z]{0,2})(?:[\"'\\s,;]|$)";
/** Forms of secrets, whatever their value. The named group `keep` stays. */
const forms: readonly RegExp[] = [
  /-----BEGIN [A-Z ]*PRIVATE KEY-----[\s\S]*?(?:-----END [A-Z ]*PRIVATE KEY-----|$)/g,
  // A PEM file in base64, as in a kubeconfig.
  /LS0tLS1CRUdJTi[\w+/=]{20,}/g,
  // A join token or a token of a service account: JSON in base64.
  /\beyJ[\w+/=.-]{20,}/g,
  /\b(?:token|worker)::[0-9a-f]{8,}/gi,
  /(?<keep>\bBearer\s+)[^\s"']+/gi,
  // The user and password of a URL.
  /(?<keep>:\/\/)[^\s/@"']+@/g,
  /(?<keep>\bauthorization["']?\s*:\s*["']?)[^\n"']+/gi,
  // Without the limit, a long word would take time with its square. `--token=…`, `"password": "…"`, `AWS_SECRET_ACCESS_KEY=…`
  new RegExp(`(?<keep>${name}[\\w.-]{0,40}["']?\\s*[=:]\\s*["']?)(?!${harmless})[^\\s"',;]+`, "gim"),
];

export interface Redactor {
  (text: string): string;
  /** Number of replaced texts. */
  readonly count: () => number;
}

/** Replaces the given secrets wherever they occur, and everything that has the form of a secret. */
export function createRedactor(secrets: readonly string[]): Redactor {
  const known = [...new Set(secrets.filter((secret) => secret.length >= shortestSecret))];
  let count = 0;
  const redact = (text: string): string => {
    let result = text;
    for (const secret of known) {
      const parts = result.split(secret);
      count += parts.length - 1;
      result = parts.join(hidden);
    }
    for (const form of forms) {
      result = result.replace(form, (...found: unknown[]) => {
        count += 1;
        const groups = found.at(-1);
        const keep = typeof groups === "object" && groups !== null && "keep" in groups ? String(groups.keep) : "";
        return `${keep}${hidden}${String(found[0]).endsWith("@") ? "@" : ""}`;
      });
    }
    return result;
  };
  return Object.assign(redact, { count: () => count });
}

/** The secrets in the files of this node. */
export async function secretsOf(paths: Paths): Promise<readonly string[]> {
  const keys = await Promise.all(
    [paths.state, paths.pki, paths.etcdPki].map(async (directory) =>
      (await namesIn(directory)).filter((file) => /\.(key|pem)$/.test(file)).map((file) => join(directory, file)),
    ),
  );
  const settings = (await namesIn(paths.args)).map((file) => join(paths.args, file));
  const files = [paths.nodeToken, paths.datastoreUrl, ...Object.values(paths.kubeconfig), ...keys.flat()];
  const read = (path: string): Promise<string> => readTextOrEmpty(path).catch(() => "");
  const [contents, arguments_] = await Promise.all([Promise.all(files.map(read)), Promise.all(settings.map(read))]);
  return [...contents.flatMap(secretsIn), ...arguments_.flatMap(secretsByForm)];
}

/** Programs print their arguments, also in forms that do not show what they are. */
function secretsByForm(text: string): readonly string[] {
  return forms.flatMap((form) =>
    [...text.matchAll(form)].flatMap(({ 0: whole, groups }) => {
      const secret = whole.slice(groups?.keep?.length ?? 0).replace(/@$/, "");
      return [secret, ...secret.split(":")];
    }),
  );
}

/** Each line of a key, and each value of a kubeconfig that opens something. */
function secretsIn(text: string): readonly string[] {
  if (text.includes("apiVersion:")) {
    return [...text.matchAll(/^\s*(?:client-key-data|token|password):\s*["']?([^\s"']+)/gm)].map(
      ([, value = ""]) => value,
    );
  }
  const lines = text.split("\n").map((line) => line.trim());
  return [...passwordsOf(text.trim()), ...lines.filter((line) => !line.startsWith("-----"))];
}

/** The password of a URL as it is written there, and as programs print it. */
function passwordsOf(url: string): readonly string[] {
  if (!URL.canParse(url)) return [];
  const { password } = new URL(url);
  try {
    return [password, decodeURIComponent(password)];
  } catch {
    return [password];
  }
}
