const longestLine = 300;
const trouble = /error|fatal|panic|fail|cannot|could not|unable|refused|denied|invalid|unknown|no such|already in use/i;
/** Stack traces of Go and Node.js, and systemd's own lines. They follow the reason and have words such as "panic" too. */
const noise = [
  /^goroutine \d+ /,
  /^created by \S+/,
  /^[\w./@%()*[\]-]+\(.*\)$/,
  /^\S+\.(go|s):\d+\b/,
  /^at .*(:\d+:\d+|<anonymous>)\)?( \{)?$/,
  /^Node\.js v\d/,
  /^\S+\.service: /,
  /^(Started|Stopped|Failed to start) (\S+\.service|Service for snap)/,
];

/** The line of a service's log that most likely says why it ended. */
export function reasonIn(log: readonly string[]): string | undefined {
  const lines = log.map(readLine).filter(({ text }) => text !== "" && !noise.some((pattern) => pattern.test(text)));
  const line = (lines.findLast(({ text, isFatal }) => isFatal || trouble.test(text)) ?? lines.at(-1))?.text;
  return line !== undefined && line.length > longestLine ? `${line.slice(0, longestLine)}…` : line;
}

interface JsonLine {
  readonly level?: unknown;
  readonly msg?: unknown;
  readonly error?: unknown;
  readonly err?: { readonly message?: unknown };
}

/** Removes the time and the place in the source, and reads the JSON of etcd and of k8sd's own programs. */
function readLine(line: string): { readonly text: string; readonly isFatal?: boolean } {
  if (line.startsWith("{")) {
    try {
      const { level, msg, error, err } = JSON.parse(line) as JsonLine;
      const text = [msg, error, err?.message].filter((part) => typeof part === "string" && part !== "").join(": ");
      return { text, isFatal: level === "fatal" || level === "panic" };
    } catch {
      return { text: line.trim() };
    }
  }
  const text = line
    .replace(/^[IWEF]\d{4} \S+ +\d+ \S+\] /, "")
    .replace(/^time="\S+" level=\w+ msg=/, "")
    .trim();
  return { text, isFatal: /^F\d{4} |^time="\S+" level=fatal /.test(line) };
}
