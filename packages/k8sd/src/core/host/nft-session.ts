import { spawn } from "node:child_process";
import type { Socket } from "node:net";
import { createExclusive } from "@k8sd/lib/exclusive.ts";
import { dropOomProtection } from "./oom-score.ts";
import type { Run } from "./run.ts";

/** nft prints nothing for most commands that it accepts, so the output of a second command marks the end. */
const lastCommand = { text: "describe ip saddr", prints: /^.*datatype ipv4_addr.*\n/m };
const answerMs = 10_000;
/** Longer than the period of any check. */
const idleMs = 180_000;
/** nft keeps a history of its commands. */
const mostCommands = 5_000;
/** After an nft that is missing or was built without the interactive mode. */
const retryMs = 600_000;

/**
 * Answers `nft --check COMMAND` from one long-lived process, so that periodic checks start no program. It lives until the signal of
 * its first command aborts. A command that it does not accept runs in the usual way.
 *
 * `nft monitor` is no alternative: it holds the machine's whole ruleset in memory, and never frees the elements of sets.
 */
export function withNftSession(run: Run, env: Readonly<Record<string, string>>): Run {
  const exclusive = createExclusive();
  let session: Session | undefined;
  let retryAt = 0;

  /** @returns the output of a command that nft accepts */
  async function ask(command: string, signal: AbortSignal): Promise<string | undefined> {
    if (performance.now() < retryAt) return undefined;
    const isNew = session?.isOpen() !== true;
    if (session === undefined || isNew) session = openSession(env, signal);
    const output = await session.send(command);
    if (output === undefined && isNew && !signal.aborted) retryAt = performance.now() + retryMs;
    if (output !== undefined && !output.includes("Error")) return output;
    // After an error, nft's cache of the kernel's state is wrong.
    session.close();
    return undefined;
  }

  return async (argv, options) => {
    const [program, option, command] = argv;
    const isCheck = program === "nft" && option === "--check" && command !== undefined && argv.length === 3;
    const { signal } = options;
    const stdout = isCheck ? await exclusive.run("nft", signal, () => ask(command, signal)) : undefined;
    return stdout === undefined ? run(argv, options) : { exitCode: 0, stdout, stderr: "" };
  };
}

interface Session {
  isOpen(): boolean;
  /** @returns the output; undefined when the process has ended */
  send(command: string): Promise<string | undefined>;
  close(): void;
}

function openSession(env: Readonly<Record<string, string>>, signal: AbortSignal): Session {
  // One stream keeps errors in order with the other output. Without a home, nft writes no history file.
  const child = spawn("sh", ["-c", "exec nft --check --interactive 2>&1"], {
    env: { ...process.env, ...env, HOME: "/dev/null" },
    stdio: ["pipe", "pipe", "ignore"],
    signal,
  });
  dropOomProtection(child.pid);
  let [isOpen, sent, output] = [true, 0, ""];
  let answer = Promise.withResolvers<string | undefined>();
  const idle = setTimeout(close, idleMs).unref();

  function close(): void {
    isOpen = false;
    clearTimeout(idle);
    child.kill("SIGKILL");
    answer.resolve(undefined);
  }

  child.on("error", close).on("exit", close).unref();
  for (const stream of [child.stdin, child.stdout]) (stream as Socket).on("error", close).unref();
  child.stdout.setEncoding("utf8").on("data", (text: string) => {
    output += text;
    const end = output.search(lastCommand.prints);
    if (end >= 0) answer.resolve(output.slice(0, end));
  });

  return {
    isOpen: () => isOpen,
    close,
    send: async (command) => {
      [output, answer] = ["", Promise.withResolvers()];
      idle.refresh();
      child.stdin.write(`${command}\n${lastCommand.text}\n`);
      const deadline = setTimeout(close, answerMs);
      const result = await answer.promise;
      clearTimeout(deadline);
      if (++sent >= mostCommands) close();
      return result;
    },
  };
}
