import type { Command } from "commander";
import { failing } from "../terminal/cli-error.ts";
import type { CliDeps } from "../terminal/deps.ts";
import { countFlag, subcommand, usageError } from "../terminal/usage.ts";

interface Options {
  readonly port?: number;
}

export function dashboardCommand(deps: CliDeps): Command {
  const command = subcommand("dashboard", "Show the cluster in a browser while this command runs", deps);
  countFlag(command, "--port", "port on 127.0.0.1 (default: a free one)");
  return command.action(async ({ port = 0 }: Options) => {
    if (port > 65_535)
      throw usageError(command, `invalid argument "${port}" for "--port" flag: the last port is 65535`);
    const [{ openFeed }, { serveDashboard }, { tunnelCommand }] = await Promise.all([
      import("../dashboard/open-feed.ts"),
      import("../dashboard/serve.ts"),
      import("../dashboard/ssh-tunnel.ts"),
    ]);
    const feed = await openFeed(command, deps);
    const server = await serveDashboard(feed, port).catch(
      failing("Could not open the port. Choose another with --port."),
    );
    const tunnel = tunnelCommand(server.port, deps);
    if (tunnel !== undefined) deps.print(`First run this on the machine with your browser:\n\n  ${tunnel}\n\n`);
    deps.print(`Open this link. It works once:\n\n  ${server.link}\n\nCtrl-C ends the dashboard.\n`);
    await interrupted(deps);
    server.close();
    // Questions that k8sd does not answer would keep the program running.
    deps.exit(0);
  });
}

function interrupted(deps: CliDeps): Promise<void> {
  return new Promise((resolve) => {
    const forget = deps.onInterrupt(() => {
      forget();
      resolve();
    });
  });
}
