import type { CliDeps } from "./deps.ts";

/** Runs `snapctl`, which works in hooks of the snap, and returns its output. */
export type Snapctl = (args: readonly string[]) => Promise<string>;

/** @param timeout nanoseconds for each call */
export function createSnapctl(env: CliDeps["env"], timeout: number): Snapctl {
  // An `import` would get the stand-in for commander.
  const { execFile } = process.getBuiltinModule("node:child_process");
  return (args) =>
    new Promise((resolve, reject) => {
      execFile("snapctl", args, { env, timeout: timeout / 1e6 }, (error, stdout, stderr) => {
        if (error === null) return resolve(stdout.trim());
        const missing = error.code === "ENOENT";
        reject(new Error(missing ? "snapctl is not installed, this is no snap" : stderr.trim() || error.message));
      });
    });
}
