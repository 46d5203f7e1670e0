import { execa } from "execa";
import { stage } from "../stage.ts";
import { phase } from "./phase.ts";
import { add, conclude, noTests } from "./result.ts";
import { tiers } from "./tiers.ts";
import { runTier } from "./vitest.ts";

/** `npm test` runs the checks and all main tiers. `run/main.ts TIER [ARGUMENT…]` runs a tier; vitest gets the arguments. */
const [wanted, ...rest] = process.argv.slice(2);
const { seeds, filters } = takeSeeds(rest);
const chosen = wanted === undefined ? tiers.filter((tier) => tier.main) : tiers.filter((tier) => tier.name === wanted);
if (chosen.length === 0) {
  console.error(
    `cannot run ${wanted}: there is no such tier; choose one of ${tiers.map((tier) => tier.name).join(", ")}`,
  );
  process.exit(2);
}

const run = (command: string, ...args: string[]) =>
  execa(`node_modules/.bin/${command}`, args, { stdio: ["ignore", "inherit", "inherit"] });

function takeSeeds(args: readonly string[]): { seeds: string | undefined; filters: readonly string[] } {
  const at = args.indexOf("--seeds");
  return at < 0 ? { seeds: undefined, filters: args } : { seeds: args[at + 1], filters: args.toSpliced(at, 2) };
}

const withoutSlow = ["--exclude", "**/*.slow.test.ts"];

let result = noTests;
try {
  if (wanted === undefined) {
    await phase("Format, lint and layer rules", () => run("biome", "check", "."));
    await phase("Types", () => run("tsc", "-b"));
    await phase("Unused files, exports and dependencies", () => run("knip"));
    await phase("Reference pages", () => run("node", "-C", "source", "scripts/docs/generate.ts", "--check"));
  }
  const env: Record<string, string> = {
    ...(wanted === undefined ? { K8SD_FAULTS: "main" } : {}),
    ...(seeds === undefined ? {} : { K8SD_SEEDS: seeds }),
  };
  if (chosen.some((tier) => tier.needsHosts)) {
    const staged = await phase("Programs for the test hosts", () => stage({ kubernetes: true }));
    Object.assign(env, staged.env);
  }
  for (const tier of chosen) {
    result = add(
      result,
      await phase(`Tests: ${tier.name}`, () => runTier(tier, wanted === undefined ? withoutSlow : filters, env)),
    );
  }
} catch (error) {
  result = add(result, { ...noTests, failures: [error instanceof Error ? error.message : String(error)] });
}
conclude(result);
