import { join } from "node:path";
import { readEditedText } from "@k8sd/lib/read-file.ts";
import { parseEnv } from "./env-file.ts";

/**
 * The schemes for which a service has a proxy. k8sd's own environment stands for that of the service manager, so this misses a
 * drop-in of the service alone.
 * @param args the directory of the argument files
 */
export async function proxiedSchemes(args: string, service: string): Promise<readonly ("http" | "https")[]> {
  const texts = await Promise.all(["snap-env", `${service}-env`].map((file) => readEditedText(join(args, file))));
  const env = { ...process.env, ...Object.fromEntries(parseEnv(texts.join("\n"))) };
  return (["http", "https"] as const).filter((name) => env[`${name}_proxy`] || env[`${name.toUpperCase()}_PROXY`]);
}
