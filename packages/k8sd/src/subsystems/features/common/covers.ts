/**
 * Tells whether an object has all fields of a manifest. The API server adds defaults, omits empty values, and other clients add
 * fields of their own.
 */
export function covers(actual: unknown, wanted: unknown): boolean {
  if (Array.isArray(wanted)) return coversList(Array.isArray(actual) ? actual : [], wanted);
  if (isObject(wanted)) {
    const found = isObject(actual) ? actual : {};
    return Object.entries(wanted).every(([key, value]) => covers(found[key], value));
  }
  return actual === wanted || (actual === undefined && isZero(wanted));
}

/** Containers, volumes and the like are merged by name, so others may add theirs. Other lists have exactly the wanted items. */
function coversList(actual: readonly unknown[], wanted: readonly unknown[]): boolean {
  if (wanted.length > 0 && wanted.every(isNamed)) {
    return wanted.every((item) =>
      actual.some((other) => isNamed(other) && other.name === item.name && covers(other, item)),
    );
  }
  return actual.length === wanted.length && wanted.every((item, index) => covers(actual[index], item));
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

function isNamed(value: unknown): value is { readonly name: string } {
  return isObject(value) && typeof value.name === "string";
}

function isZero(value: unknown): boolean {
  return value === undefined || value === "" || value === 0 || value === false;
}
