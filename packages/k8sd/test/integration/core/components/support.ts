import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { NodeSpec } from "../../../../src/core/components/component.ts";
import { createPaths } from "../../../../src/core/host/paths.ts";
import { aNode } from "../../../unit/core/components/support.ts";

export interface TemporaryNode extends AsyncDisposable {
  readonly base: string;
  spec(over?: Partial<NodeSpec>): NodeSpec;
}

/** A node with all files in a temporary directory. */
export async function temporaryNode(): Promise<TemporaryNode> {
  // Short, because the path of a socket has at most 108 bytes.
  const base = await mkdtemp(join(tmpdir(), "k8c-"));
  const paths = createPaths({ root: base, snap: join(base, "snap"), snapCommon: join(base, "common") });
  return {
    base,
    spec: (over) => aNode({ paths, ...over }),
    [Symbol.asyncDispose]: () => rm(base, { recursive: true, force: true }),
  };
}
