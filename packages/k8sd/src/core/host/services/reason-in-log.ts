import type { ServiceManager } from "./service-manager.ts";

/** Go programs print their usage or a stack after the reason. */
const searchedLines = 60;
const longestLine = 300;
const trouble = /error|fatal|panic|fail|cannot|could not|unable|refused|denied|invalid|unknown|no such|already in use/i;

/** The line of a service's log that most likely says why it does not run. */
export async function readReason(
  services: Pick<ServiceManager, "logs">,
  name: string,
  signal: AbortSignal,
): Promise<string | undefined> {
  return reasonIn(await services.logs(name, searchedLines, signal));
}

export function reasonIn(log: readonly string[]): string | undefined {
  const lines = log.map(withoutPrefix).filter((line) => line !== "");
  const line = lines.findLast((text) => trouble.test(text)) ?? lines.at(-1);
  return line !== undefined && line.length > longestLine ? `${line.slice(0, longestLine)}…` : line;
}

/** Removes the time and the place in the source, and reads the JSON of etcd. */
function withoutPrefix(line: string): string {
  if (line.startsWith("{")) {
    try {
      const { msg = "", error = "" } = JSON.parse(line) as { readonly msg?: string; readonly error?: string };
      return [msg, error].filter((part) => part !== "").join(": ");
    } catch {
      return line.trim();
    }
  }
  return line
    .replace(/^[IWEF]\d{4} \S+ +\d+ \S+\] /, "")
    .replace(/^time="\S+" level=\w+ msg=/, "")
    .trim();
}
