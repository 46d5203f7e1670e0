import { type Addons, isRemoving, type Wanted } from "./records.ts";

/** The add-ons that need this one. */
export function dependentsOf(name: string, addons: Addons): readonly Wanted[] {
  return [...addons.values()].map(({ wanted }) => wanted).filter(({ dependsOn }) => dependsOn.includes(name));
}

/** @returns why an add-on cannot be applied or removed yet */
export function waitsFor(wanted: Wanted, addons: Addons): string | undefined {
  if (isRemoving(wanted)) {
    const [dependent] = dependentsOf(wanted.name, addons);
    return dependent && `the add-on ${dependent.name} depends on it`;
  }
  for (const name of wanted.dependsOn) {
    const other = addons.get(name);
    if (other === undefined) return `it depends on the add-on ${name}, which does not exist`;
    if (other.reached?.id !== other.wanted.id || other.reached.state !== "ready") {
      return `it depends on the add-on ${name}, which is not ready`;
    }
  }
  return undefined;
}
