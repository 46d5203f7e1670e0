export class Killed extends Error {}

/** Counts changes and simulates a crash before the chosen one. */
export interface Fate {
  before: number;
  seen: number;
}

export function survive(fate: Fate): void {
  fate.seen += 1;
  if (fate.seen === fate.before) throw new Killed(`before change ${fate.seen}`);
}
