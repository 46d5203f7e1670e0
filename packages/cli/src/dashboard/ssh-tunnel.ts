import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { CliDeps } from "../terminal/deps.ts";

/** The command that brings a port of this machine to the one that its user sits at; undefined without ssh. */
export function tunnelCommand(port: number, deps: Pick<CliDeps, "env" | "root">): string | undefined {
  const connection = deps.env.SSH_CONNECTION ?? connectionOfParents(deps.root);
  const [, , address, sshPort = "22"] = connection?.split(" ") ?? [];
  if (address === undefined) return undefined;
  const user = deps.env.SUDO_USER ?? deps.env.USER ?? "root";
  const other = sshPort === "22" ? "" : ` -p ${sshPort}`;
  return `ssh -N -L ${port}:127.0.0.1:${port}${other} ${user}@${address}`;
}

/** sudo removes the variable, and the shell before it has it. */
function connectionOfParents(root: string): string | undefined {
  const read = (pid: number, file: string) => readFileSync(join(root, "proc", String(pid), file), "utf8");
  try {
    for (let pid = process.ppid; pid > 1; ) {
      const found = read(pid, "environ")
        .split("\0")
        .find((each) => each.startsWith("SSH_CONNECTION="));
      if (found !== undefined) return found.slice("SSH_CONNECTION=".length);
      pid = Number(/^PPid:\s*(\d+)$/m.exec(read(pid, "status"))?.[1] ?? 0);
    }
  } catch {
    // A process has ended, or belongs to somebody else.
  }
  return undefined;
}
