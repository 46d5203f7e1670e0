import { sleep } from "@k8sd/lib/wait.ts";
import type { Api } from "./api.ts";

export interface Writer extends AsyncDisposable {
  /** The names of the acknowledged writes, in their order. */
  readonly acknowledged: string[];
  /** Returns the acknowledged writes that this control plane does not have. */
  findLost(node: string): Promise<readonly string[]>;
}

const configMaps = "/api/v1/namespaces/default/configmaps";
const pauseMs = 500;
const pageSize = 500;

/** Keeps creating ConfigMaps through the control planes in turn. */
export function startWriter(api: Api, controlPlanes: readonly string[]): Writer {
  const acknowledged: string[] = [];
  const stop = new AbortController();

  async function write(): Promise<void> {
    for (let count = 0; !stop.signal.aborted; count++) {
      const name = `write-${count}`;
      await api(controlPlanes[count % controlPlanes.length] ?? "", "POST", configMaps, { metadata: { name } }).then(
        () => acknowledged.push(name),
        () => "A write without an acknowledgement may or may not exist.",
      );
      await sleep(pauseMs, stop.signal).catch(() => "The loop's condition ends it.");
    }
  }

  const writing = write();
  return {
    acknowledged,
    findLost: async (node) => {
      const missing = new Set(acknowledged);
      let next = "";
      do {
        const page = await api(node, "GET", `${configMaps}?limit=${pageSize}&continue=${next}`);
        const { items, metadata } = JSON.parse(page) as {
          items: { metadata: { name: string } }[];
          metadata: { continue?: string };
        };
        for (const item of items) missing.delete(item.metadata.name);
        next = metadata.continue ?? "";
      } while (next !== "");
      return [...missing];
    },
    [Symbol.asyncDispose]: async () => {
      stop.abort();
      await writing;
    },
  };
}
