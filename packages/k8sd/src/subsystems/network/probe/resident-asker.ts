import { type ChildProcessByStdio, spawn } from "node:child_process";
import type { Readable, Writable } from "node:stream";
import { dropOomProtection } from "../../../core/host/oom-score.ts";
import { type Answer, type Question, rootQuery } from "./ask-network.ts";

/** Asks from one long-lived shell in a network namespace, so that a healthy node starts no process for its probe. */
export interface ResidentAsker {
  /**
   * Is less patient than `askNetwork`, so only its positive answers count.
   * @param signal ends the shell
   */
  ask(questions: readonly Question[], namespace: string, signal: AbortSignal): Promise<readonly Answer[]>;
  /** Ends the shell, which keeps its namespace alive. */
  close(): void;
}

/** Uses only builtins, one question after the other. A dot ends each answer. */
const script = `
while read -r protocol address port; do
  if [ "$protocol" = tcp ]; then
    { true 3<>"/dev/tcp/$address/$port" && echo open; } 2>&1
  else
    { printf "$1" >&3 && read -r -N 1 -t 0.5 <&3 && echo open; } 3<>"/dev/udp/$address/$port"
  fi
  echo .
done
`;
/** A connection that gets no answer blocks the shell. */
const answerMs = 1_000;

/** @param path the PATH of the node's programs */
export function createResidentAsker(path: string): ResidentAsker {
  let shell: ChildProcessByStdio<Writable, Readable, null> | undefined;
  let output = "";
  let answered = Promise.withResolvers<void>();

  function close(): void {
    shell?.kill("SIGKILL");
    shell = undefined;
    answered.resolve();
  }

  function open(namespace: string, signal: AbortSignal): NonNullable<typeof shell> {
    const argv = [`--net=${namespace}`, "bash", "-c", script, "ask", rootQuery];
    const child = spawn("nsenter", argv, {
      env: { PATH: path, LC_ALL: "C" },
      stdio: ["pipe", "pipe", "ignore"],
      signal,
    });
    dropOomProtection(child.pid);
    const ended = (): void => {
      if (shell === child) close();
    };
    child.on("error", ended).on("exit", ended).stdin.on("error", ended);
    child.stdout.setEncoding("utf8").on("data", (text: string) => {
      if (shell !== child) return;
      output += text;
      if (/(^|\n)\.\n$/.test(output)) answered.resolve();
    });
    return child;
  }

  async function askOne({ protocol, address, port }: Question): Promise<Answer> {
    if (shell === undefined) return "silent";
    [output, answered] = ["", Promise.withResolvers()];
    shell.stdin.write(`${protocol} ${address} ${port}\n`);
    const deadline = setTimeout(close, answerMs);
    await answered.promise;
    clearTimeout(deadline);
    if (output.startsWith("open")) return "open";
    return output.includes("Connection refused") ? "refused" : "silent";
  }

  return {
    close,
    ask: async (questions, namespace, signal) => {
      shell ??= open(namespace, signal);
      const answers: Answer[] = [];
      for (const question of questions) answers.push(await askOne(question));
      return answers;
    },
  };
}
