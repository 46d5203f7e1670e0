import { globSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";

const source = join(import.meta.dirname, "../../packages/k8sd/src/subsystems");
const folders = readdirSync(source, { withFileTypes: true }).filter((entry) => entry.isDirectory());

test.each([...folders.map(({ name }) => name), "dashboard", "packaging"])("npm test runs a scenario of %s", (name) => {
  const files = globSync([`${name}/**/*.test.ts`, `${name}/*.shared.ts`], { cwd: import.meta.dirname });
  const inGate = files.filter((file) => !file.endsWith(".slow.test.ts"));
  expect(inGate, `add NAME.test.ts or NAME.shared.ts to test/scenarios/${name}`).not.toEqual([]);
});
