/** A set of tests with the same requirements. */
export interface Tier {
  readonly name: "unit" | "integration" | "scenario" | "sim" | "faults" | "machine";
  /** True when it needs the staged programs and test hosts. */
  readonly needsHosts: boolean;
  /** True when `npm test` without a name runs it. */
  readonly main: boolean;
}

export const tiers: readonly Tier[] = [
  { name: "unit", needsHosts: false, main: true },
  { name: "integration", needsHosts: false, main: true },
  { name: "scenario", needsHosts: true, main: true },
  { name: "sim", needsHosts: false, main: true },
  { name: "faults", needsHosts: true, main: true },
  // A machine has its own kernel: too much beside other tests.
  { name: "machine", needsHosts: true, main: false },
];
