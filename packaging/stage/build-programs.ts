import { resolve } from "node:path";
import { execa } from "execa";

/** Bundles the programs of this repository into the `dist` folders, where `stageSnap` finds them. */
export async function buildPrograms(): Promise<void> {
  await execa("node_modules/.bin/rolldown", ["-c", "rolldown.config.ts"], {
    cwd: resolve(import.meta.dirname, "../.."),
  });
}
