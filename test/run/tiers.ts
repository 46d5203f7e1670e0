export type TierName = "unit" | "integration" | "scenario" | "sim" | "faults" | "machine";

/** A set of tests with the same requirements. vitest.config.ts has the files of each tier. */
export interface Tier {
  readonly name: TierName;
  /** True when it needs the staged programs and test hosts. */
  readonly needsHosts: boolean;
}

export const tiers: Readonly<Record<TierName, Tier>> = {
  unit: { name: "unit", needsHosts: false },
  integration: { name: "integration", needsHosts: false },
  scenario: { name: "scenario", needsHosts: true },
  sim: { name: "sim", needsHosts: false },
  faults: { name: "faults", needsHosts: true },
  machine: { name: "machine", needsHosts: true },
};

/** `npm test` leaves out the files that end with this, and `npm run test:all` runs them. */
export const slowSuffix = ".slow.test.ts";
