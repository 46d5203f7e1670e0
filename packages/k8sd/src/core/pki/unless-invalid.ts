import { isKind } from "@k8sd/lib/app-error.ts";

/** People put other users into kubeconfigs, which k8sd then leaves alone, and files can be damaged. */
export function unlessInvalid<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    return ignoreInvalid(error);
  }
}

export function ignoreInvalid(error: unknown): undefined {
  if (!isKind(error, "invalid")) throw error;
}
