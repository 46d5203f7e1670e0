/**
 * Entry point of the daemon. Checks the Node.js version before anything else loads, because an old version would crash
 * without an explanation.
 */
const [major = 0] = process.versions.node.split(".").map(Number);
if (major < 24) {
  process.stderr.write(`cannot start k8sd: Node.js 24 or newer is needed, this is ${process.versions.node}\n`);
  process.exit(1);
}

const { snapshotWorker } = await import("./subsystems/backup/worker-argv.ts");
if (process.argv[2] === snapshotWorker) {
  const { runWorker } = await import("./subsystems/backup/worker.ts");
  process.exit(await runWorker());
}

if (process.argv[2] === "x-cleanup") {
  const { runCleanup } = await import("./subsystems/cleanup/command.ts");
  process.exit(await runCleanup(process.argv.slice(3), process.env));
}

if (process.argv[2] === "x-print-shim-pids") {
  const { runPrintShims } = await import("./subsystems/cleanup/command.ts");
  process.exit(await runPrintShims(process.argv.slice(3), process.env));
}

if (process.argv[2] === "x-fence") {
  const { runFence } = await import("./subsystems/failover/fence/command.ts");
  process.exit(await runFence(process.argv.slice(3), process.env));
}

if (process.argv[2] === "x-inspect") {
  const { runInspect } = await import("./subsystems/status/inspect/command.ts");
  process.exit(await runInspect(process.argv.slice(3), process.env));
}

if (process.argv[2] === "x-version") {
  const [{ runVersion }, { version }] = await Promise.all([
    import("./core/host/installed-versions.ts"),
    import("./core/version.ts"),
  ]);
  process.exit(await runVersion(version, process.env));
}

if (process.argv[2] === "x-check") {
  const { runCheck } = await import("./subsystems/membership/bootstrap/check-command.ts");
  process.exit(await runCheck(process.argv.slice(3), process.env));
}

const { parseDaemonOptions } = await import("./daemon/options.ts");
const { createLogger } = await import("@k8sd/lib/log.ts");
const { runDaemon } = await import("./daemon/daemon.ts");
const { errorReport } = await import("@k8sd/lib/app-error.ts");

const stop = new AbortController();
for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => stop.abort());

try {
  const options = parseDaemonOptions(process.argv.slice(2), process.env);
  await runDaemon(options, createLogger(options.logLevel), stop.signal);
  process.exit(0);
} catch (error) {
  process.stderr.write(`${errorReport(error)}\n`);
  process.exit(1);
}
