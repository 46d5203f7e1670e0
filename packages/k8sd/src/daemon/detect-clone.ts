import { writeFileAtomic } from "@k8sd/lib/write-file.ts";
import type { Core } from "../core/core.ts";
import type { Original } from "../core/node/context.ts";
import type { NodeKey } from "../core/node/key.ts";
import { createNodeKey, loadNodeKey, readNodeKey } from "../core/node/key.ts";
import { deleteClonedKeys } from "../core/node/machine-id.ts";
import { findOriginal } from "../core/peers/find-original.ts";
import { generateKey, privateKeyPem } from "../core/pki/keys.ts";
import { originalOfLeave } from "../subsystems/membership/leave/plan.ts";

/** This machine's key, and whether the machine is a clone of a running node. */
export interface OwnKey {
  readonly nodeKey: NodeKey;
  readonly original: () => Original | undefined;
  /** Makes a clone a node of its own, after it has forgotten the original's cluster. */
  adopt(): Promise<void>;
}

export async function detectClone(
  { db, host, identity, journal, log }: Pick<Core, "db" | "host" | "identity" | "journal" | "log">,
  signal: AbortSignal,
): Promise<OwnKey> {
  const { paths } = host;
  const isBound = identity.read() !== undefined || journal.unfinished().length > 0;
  if (await deleteClonedKeys(db, paths, isBound)) log.warn("This machine is a clone, making keys of its own");
  // A member that has lost its key runs with a temporary one, so that the status can name the file.
  const found = identity.read() === undefined ? await loadNodeKey(paths.nodeKey) : await readNodeKey(paths.nodeKey);
  const storedKey = found ?? createNodeKey(generateKey());
  let original =
    (identity.read() && originalOfLeave(journal)) ??
    (await findOriginal(identity.read(), { host, nodeKey: storedKey }, signal));
  // A clone cannot use the original's key.
  const nodeKey = original === undefined ? storedKey : createNodeKey(generateKey());
  return {
    nodeKey,
    original: () => original,
    adopt: async () => {
      if (nodeKey === found) return;
      await writeFileAtomic({ path: paths.nodeKey, content: privateKeyPem(nodeKey.privateKey), mode: 0o600 });
      original = undefined;
    },
  };
}
