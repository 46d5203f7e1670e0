import { AppError } from "@k8sd/lib/app-error.ts";
import type { Run } from "../../../core/host/run.ts";

/** A connection to try, or a name server to ask. */
export interface Question {
  readonly protocol: "tcp" | "dns";
  readonly address: string;
  readonly port: number;
}

/** "refused" comes from the machine with the address, or from a firewall that pretends to be it. */
export type Answer = "open" | "refused" | "silent";

/** Longer than one lost packet. */
const answerSeconds = 3;

/**
 * Asks all questions at once and prints "<number> <answer>" for each. bash opens sockets itself, so that the whole costs
 * a few milliseconds; a JavaScript program would cost fifty. File descriptor 8 is a pipe with both ends.
 */
const script = `
exec 2>/dev/null 8<> <(:)
ask() {
  if [ "$2" = tcp ]; then
    said=$({ : 3<>"/dev/tcp/$3/$4"; } 2>&1) && echo "$1 open" || echo "$1 \${said##*: }"
  elif exec 3<>"/dev/udp/$3/$4" && printf "$query" >&3 && read -r -N 1 -t ${answerSeconds} <&3; then
    echo "$1 open"
  else
    echo "$1 silent"
  fi
}
end=$((SECONDS + ${answerSeconds} + 1)) left=0 query=$1
shift
while [ $# -gt 0 ]; do ask "$@" >&8 & left=$((left + 1)); shift 4; done
while [ $left -gt 0 ] && [ $end -gt $SECONDS ] && read -r -t $((end - SECONDS)) line <&8; do
  echo "$line"
  left=$((left - 1))
done
kill $(jobs -p)
true
`;

/** Asks for the name servers of the root, which every name server answers in some way. The text is for printf. */
export const rootQuery = String.raw`k8\1\0\0\1\0\0\0\0\0\0\0\0\2\0\1`;

/** The kernel refuses this connection at once. Without its answer the machine is too busy, and other missing answers prove nothing. */
const control: Question = { protocol: "tcp", address: "127.0.0.1", port: 9 };

/** @param namespace path of a network namespace; default: the machine's */
export async function askNetwork(
  questions: readonly Question[],
  run: Run,
  signal: AbortSignal,
  namespace?: string,
): Promise<readonly Answer[]> {
  if (questions.length === 0) return [];
  const words = [...questions, control].flatMap(({ protocol, address, port }, at) => [
    `${at}`,
    protocol,
    address,
    `${port}`,
  ]);
  const enter = namespace === undefined ? [] : ["nsenter", `--net=${namespace}`];
  const { stdout } = await run([...enter, "bash", "-c", script, "ask", rootQuery, ...words], {
    signal,
    env: { LC_ALL: "C" },
  });
  const answers = new Map(stdout.split("\n").map((line) => [Number.parseInt(line, 10), answerIn(line)]));
  if (!answers.has(questions.length)) {
    throw new AppError("timeout", "cannot ask the network: this machine is too busy");
  }
  return questions.map((_, at) => answers.get(at) ?? "silent");
}

function answerIn(line: string): Answer {
  if (line.endsWith(" open")) return "open";
  return line.endsWith("Connection refused") ? "refused" : "silent";
}
