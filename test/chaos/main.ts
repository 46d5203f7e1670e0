import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { errorText } from "@k8sd/lib/app-error.ts";
import { hostsUnavailable } from "../hosts/available.ts";
import { phase, since } from "../run/phase.ts";
import { add, conclude, noTests, orFailure, type Result, startOf } from "../run/result.ts";
import { type Staged, stage } from "../stage.ts";
import { connectApi } from "./api.ts";
import { createCanary } from "./canary.ts";
import { createCluster, type Engine, isControlPlane, shapes } from "./cluster.ts";
import { describeFault, drawFaults } from "./draw.ts";
import { type Options, parseOptions, usage } from "./options.ts";
import { type Rig, runTrial } from "./trial.ts";
import { startWriter } from "./writer.ts";

/** The nodes' journals after a broken rule. */
const logs = join(import.meta.dirname, "..", "..", "dist", "chaos");

/** `pnpm test:chaos` */
async function run(options: Options): Promise<Result> {
  const missing = hostsUnavailable();
  if (missing !== undefined) throw new Error(`cannot run the faults: ${missing}`);
  const staged = await phase("Programs", () => stage({ kubernetes: true }));
  let result = noTests;
  for (const engine of options.engines) result = add(result, await runFaults(engine, staged, options));
  return result;
}

/** A broken rule ends its cluster, and the remaining faults get a new one. */
async function runFaults(engine: Engine, staged: Staged, { kinds, faults, seed, skip }: Options): Promise<Result> {
  const queue = [...drawFaults(engine, kinds, faults, seed).entries()].slice(skip);
  const failures: string[] = [];
  let passed = 0;
  while (queue.length > 0) {
    await using stack = new AsyncDisposableStack();
    const rig = await phase(`A cluster on ${engine}`, () => createRig(engine, staged, stack));
    for (let next = queue.shift(); next !== undefined; next = queue.shift()) {
      const [index, fault] = next;
      const id = `${engine}-${index + 1}`;
      const start = performance.now();
      try {
        const commands = await runTrial(fault, rig);
        const healing = commands.map((command) => `, healed by '${command}'`).join("");
        console.log(`passed ${id}: ${describeFault(fault)} (${since(start)}${healing})`);
        passed += 1;
      } catch (error) {
        failures.push(
          `${id}: ${describeFault(fault)}\n${startOf(errorText(error))}\n    logs: ${await saveLogs(id, rig)}`,
        );
        console.log(`FAILED ${failures.at(-1)}`);
        break;
      }
    }
  }
  return { passed, skipped: 0, failures };
}

async function createRig(engine: Engine, staged: Staged, stack: AsyncDisposableStack): Promise<Rig> {
  const cluster = await createCluster(engine, staged, stack);
  const api = await connectApi(cluster, stack);
  const writer = stack.use(startWriter(api, shapes[engine].filter(isControlPlane)));
  return { cluster, canary: await createCanary(cluster, api), writer };
}

async function saveLogs(id: string, { cluster }: Rig): Promise<string> {
  const directory = join(logs, id);
  await mkdir(directory, { recursive: true });
  for (const host of cluster.hosts.filter(({ isOn }) => isOn)) {
    host.markFailed();
    const { stdout } = await host.tryRun(["journalctl", "--no-pager", "--since=-10min"]);
    await writeFile(join(directory, `${host.name}.log`), stdout);
  }
  return directory;
}

try {
  const options = parseOptions(process.argv.slice(2));
  if (options.help) console.log(usage);
  else conclude(await orFailure(run(options)));
} catch (error) {
  console.error(`${errorText(error)}\nSee 'pnpm test:chaos --help'.`);
  process.exitCode = 2;
}
