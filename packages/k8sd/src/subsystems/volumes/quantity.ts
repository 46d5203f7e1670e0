const suffixes = "KMGTPE";
const fractions: Readonly<Record<string, number>> = { n: 1e-9, u: 1e-6, m: 1e-3 };

/** Converts a quantity that the API server has accepted, such as "100Mi", "1.5G" or "1e9". */
export function bytesOf(quantity: string | number | undefined): number {
  const [, number = "0", suffix = "", binary] = /^(.*?[\d.])(?:([a-zA-Z])(i)?)?$/.exec(String(quantity ?? 0)) ?? [];
  const power = suffix === "" ? 0 : suffixes.indexOf(suffix.toUpperCase()) + 1;
  return Math.ceil(Number(number) * (fractions[suffix] ?? (binary ? 1024 : 1000) ** power));
}
