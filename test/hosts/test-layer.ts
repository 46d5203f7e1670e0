import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";

/**
 * The components that `node -C source packaging/upstream/main.ts --test-hosts` got when it last ran: usr/ as a layer over a host's /usr, bin/ and
 * images/. The tests in this folder do not get them themselves; tests that need them are skipped without them.
 */
export function findTestComponents(): string | undefined {
  const root = join(process.env.XDG_CACHE_HOME || join(homedir(), ".cache"), "k8sd/current");
  return existsSync(join(root, "usr/sbin/nft")) ? root : undefined;
}

export function findTestLayer(): string | undefined {
  const root = findTestComponents();
  return root === undefined ? undefined : join(root, "usr");
}
