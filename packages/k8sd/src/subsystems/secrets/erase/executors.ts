import { readRevision } from "@k8sd/datastore/client/calls.ts";
import { storeFile, vacuumMarkOf } from "@k8sd/datastore/sqlite/store-files.ts";
import { AppError } from "@k8sd/lib/app-error.ts";
import { exists } from "@k8sd/lib/read-file.ts";
import { removeFile, writeFileAtomic } from "@k8sd/lib/write-file.ts";
import { etcdData } from "../../../core/components/etcd.ts";
import { k8sDatastore } from "../../../core/components/k8s-datastore.ts";
import type { Core } from "../../../core/core.ts";
import { createMemberCalls, type MemberCalls } from "../../../core/datastore/etcd/member-calls.ts";
import { conflictsError } from "../../../core/host/preflight.ts";
import { readArgs } from "../../../core/host/services/read-args.ts";
import { awaitService } from "../../../core/node/await-service.ts";
import { datastoreOptions } from "../../../core/node/connections.ts";
import type { Executors } from "../../../core/operations/plan.ts";
import type { EraseStep } from "./plan.ts";
import { replaceWal, segmentBytes, walOf } from "./replace-wal.ts";

export function createEraseExecutors({
  host,
  self,
  connections,
}: Pick<Core, "host" | "self" | "connections">): Executors<EraseStep, object, undefined> {
  const { paths, services } = host;

  async function onOwnMember(call: (calls: MemberCalls, endpoint: string) => Promise<void>): Promise<void> {
    const options = await datastoreOptions(self().spec);
    const calls = createMemberCalls(options);
    await call(calls, options.endpoints[0] ?? "").finally(calls.close);
  }

  /** @param bytesOf the free space that a datastore of this size needs */
  async function requireSpace(path: string, bytesOf: (size: number) => number, signal: AbortSignal): Promise<void> {
    const { dbSize } = await (await connections().datastore()).status({ signal });
    const conflicts = await host.preflight.system({ freeDisk: [{ path, bytes: bytesOf(dbSize) }] }, signal);
    if (conflicts.length > 0) throw conflictsError("remove plain text from the datastore", conflicts);
  }

  return {
    compact: {
      run: async (_step, { signal }) => {
        const revision = await readRevision(await connections().datastore(), signal);
        await onOwnMember((calls, endpoint) => calls.compact(endpoint, revision, signal));
      },
    },

    defragment: {
      run: async (_step, { signal, patienceMs }) => {
        if (self().spec.datastore.engine === "etcd") await requireSpace(paths.etcd, (size) => size, signal);
        await onOwnMember((calls, endpoint) => calls.defragment(endpoint, Math.ceil(patienceMs), signal));
      },
    },

    vacuum: {
      run: async (_step, { signal, patienceMs }) => {
        await requireSpace(paths.datastore, (size) => 2 * size, signal);
        const mark = vacuumMarkOf(storeFile(paths.datastore));
        await writeFileAtomic({ path: mark, content: "", mode: 0o600 });
        await services.restart(k8sDatastore.name, signal);
        await awaitService(k8sDatastore, self().spec, services, signal, patienceMs);
        if (!(await exists(mark))) return;
        await removeFile(mark);
        throw new AppError(
          "unavailable",
          "cannot rebuild the datastore's file: the log of k8s-datastore has the reason",
        );
      },
    },

    "replace-wal": {
      run: async (_step, context) => {
        const { signal } = context;
        const wal = walOf(await readArgs(paths, "etcd"), etcdData(paths));
        if (wal === undefined) return context.conclude("etcd keeps its WAL because of --max-wals");
        const prepare = (segments: number) => requireSpace(wal.directory, () => segments * segmentBytes, signal);
        await replaceWal(wal, { datastore: await connections().datastore(), prepare }, signal);
      },
    },
  };
}
