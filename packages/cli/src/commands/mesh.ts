import type { Command } from "commander";
import { type CommonOptions, openSession } from "../session/daemon-session.ts";
import { failing } from "../terminal/cli-error.ts";
import type { CliDeps } from "../terminal/deps.ts";
import { outputFlag, subcommand, timeoutFlag } from "../terminal/usage.ts";

export function meshCommand(deps: CliDeps): Command {
  const command = subcommand("mesh", "Show which nodes this node can reach, and why it cannot reach the others", deps);
  outputFlag(command);
  timeoutFlag(command, "1m30s");
  return command.action(async (options: CommonOptions) => {
    const { client, signal, print } = await openSession(command, deps, options);
    const status = await client
      .call("meshStatus", { signal })
      .catch(failing("Could not ask for the state of the mesh."));
    const { meshOutput } = await import("../format/mesh.ts");
    await print(meshOutput(status));
  });
}
