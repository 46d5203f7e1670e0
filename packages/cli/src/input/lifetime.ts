import { CliError } from "../terminal/cli-error.ts";

const unitSeconds: Readonly<Record<string, number>> = {
  y: 31_536_000,
  mo: 2_592_000,
  d: 86_400,
  h: 3_600,
  m: 60,
  s: 1,
};

/** Reads a lifetime such as `30d`. @throws CliError */
export function secondsOf(text: string): number {
  if (text.length < 2) throw new CliError(`Error: invalid TTL length: ${text}\n`);
  const [, count = "", unit = ""] = /^(\d{1,12})(y|mo|d|h|m|s)$/.exec(text) ?? [];
  const seconds = Number(count) * (unitSeconds[unit] ?? 0);
  if (unit === "" || !Number.isSafeInteger(seconds)) {
    throw new CliError(
      `Error: invalid TTL format: ${text}. Use a whole number with y, mo, d, h, m or s, for example 1y.\n`,
    );
  }
  return seconds;
}
