import { cacheDirectory, cacheKey, createCache } from "../../packaging/upstream/cache.ts";
import { type Command, runCommand } from "../../packaging/upstream/run-command.ts";

/** Runs a program within the deadline of the installation. */
type Run = (program: string, args: readonly string[], options?: Pick<Command, "cwd" | "env">) => Promise<string>;

export const installDeadlineMs = 20 * 60_000;

/**
 * Installs a tool into the user's cache, once for the same inputs, and returns its directory.
 * @param install fills a directory, which is moved afterwards
 */
export async function obtainTool(
  name: string,
  inputs: unknown,
  install: (directory: string, run: Run) => Promise<unknown>,
): Promise<string> {
  const signal = AbortSignal.timeout(installDeadlineMs);
  const cache = createCache({ directory: cacheDirectory(process.env), signal, report: console.error });
  const key = cacheKey(name, [inputs, process.arch]);
  await cache.obtain("parts", key, async (directory) => {
    console.error(`${name}: installing it into ${cache.directory}`);
    await install(directory, (program, args, options) =>
      runCommand({ ...options, program, args, signal, deadlineMs: installDeadlineMs }),
    );
    return { name };
  });
  return cache.path("parts", key);
}
