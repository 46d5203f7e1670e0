import { parseArgs } from "node:util";
import { AppError } from "@k8sd/lib/app-error.ts";
import type { Shard } from "./plan.ts";

export interface Options {
  readonly subsystems: readonly string[];
  readonly shard: Shard;
  readonly jobs: number;
  readonly fresh: boolean;
  readonly list: boolean;
  readonly help: boolean;
}

export const usage = `Usage: npm run test:all -- [SUBSYSTEM…] [OPTION…]

Runs what npm test leaves out: slow files, all fault cases and the machine tier.
A file that has passed with the same commit and uncommitted changes does not run again.

  --fresh      forget which of the chosen files have passed
  --shard I/N  run the I-th of N parts
  --jobs N     run N files in parallel (default: 2)
  --list       print the files that would run, in their order`;

export function parseOptions(args: readonly string[]): Options {
  const { values, positionals } = parseArgs({
    args: [...args],
    allowPositionals: true,
    options: {
      shard: { type: "string", default: "1/1" },
      jobs: { type: "string", default: "2" },
      fresh: { type: "boolean", default: false },
      list: { type: "boolean", default: false },
      help: { type: "boolean", default: false },
    },
  });
  if (!/^[1-9]\d{0,2}$/.test(values.jobs)) {
    throw new AppError("invalid", `cannot use --jobs ${values.jobs}: it must be a whole number from 1 to 999`);
  }
  return { ...values, subsystems: positionals, shard: parseShard(values.shard), jobs: Number(values.jobs) };
}

function parseShard(text: string): Shard {
  const [, index = 0, count = 0] = /^(\d+)\/(\d+)$/.exec(text)?.map(Number) ?? [];
  if (index < 1 || index > count) {
    throw new AppError("invalid", `cannot use --shard ${text}: it must be I/N with I from 1 to N, such as 1/3`);
  }
  return { index, count };
}
