// Starts the CLI with a simulated user, host name and root directory, because tests may not run as root.
import { runCli } from "../../src/cli.ts";
import { hostDeps } from "../../src/terminal/host-deps.ts";

const { TEST_UID = "0", TEST_ROOT = "/nonexistent", TEST_HOSTNAME = "Node-A" } = process.env;

void runCli(process.argv.slice(2), {
  ...hostDeps,
  root: TEST_ROOT,
  uid: () => Number(TEST_UID),
  hostname: () => TEST_HOSTNAME,
}).then((exitCode) => {
  process.exitCode = exitCode;
});
