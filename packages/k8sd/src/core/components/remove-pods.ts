import { BinaryReader, BinaryWriter } from "@bufbuild/protobuf/wire";
import { exists } from "@k8sd/lib/read-file.ts";
import { grpcCall } from "./grpc-probe.ts";

/** Stopping a Pod takes well under a second, and longer on a busy disk. */
const callMs = 30_000;
/** Pods that are removed at the same time, because each runs network plugins. */
const parallel = 8;

/**
 * Stops and removes all Pods of this node through the container runtime (CRI), which releases their interfaces,
 * addresses, firewall rules and namespaces. What a runtime cannot remove, or one that does not answer, must not keep the
 * node in its cluster: `removeContainers` ends the rest when the runtime has stopped.
 */
export async function removePods(socket: string, signal: AbortSignal): Promise<void> {
  const call = async (method: string, request?: Uint8Array): Promise<Buffer | undefined> => {
    try {
      return await grpcCall({
        target: { socket },
        method: `/runtime.v1.RuntimeService/${method}`,
        signal,
        timeoutMs: callMs,
        ...(request === undefined ? {} : { request }),
      });
    } catch {
      signal.throwIfAborted();
      return undefined;
    }
  };
  if (!(await exists(socket))) return;
  const pods = await call("ListPodSandbox");
  const ids = pods === undefined ? [] : idsOf(pods);
  while (ids.length > 0) {
    await Promise.all(
      ids.splice(0, parallel).map(async (id) => {
        const request = withId(id);
        if ((await call("StopPodSandbox", request)) !== undefined) await call("RemovePodSandbox", request);
      }),
    );
  }
}

/** IDs of all Pods that the container runtime knows, running or not. */
export async function podIds(socket: string, signal: AbortSignal): Promise<ReadonlySet<string>> {
  const method = "/runtime.v1.RuntimeService/ListPodSandbox";
  return new Set(idsOf(await grpcCall({ target: { socket }, method, signal, timeoutMs: callMs })));
}

/** `pod_sandbox_id` is the first field of both requests. */
function withId(id: string): Uint8Array {
  return new BinaryWriter().tag(1, 2).string(id).finish();
}

/** `items` is the first field of the response, `id` the first field of an item. */
function idsOf(answer: Uint8Array): string[] {
  return fields(answer, 1).flatMap((item) => fields(item, 1).map((id) => Buffer.from(id).toString("utf8")));
}

/** All values of a length-delimited field. */
function fields(message: Uint8Array, wanted: number): Uint8Array[] {
  const reader = new BinaryReader(message);
  const found: Uint8Array[] = [];
  while (reader.pos < reader.len) {
    const [field, type] = reader.tag();
    if (field === wanted && type === 2) found.push(reader.bytes());
    else reader.skip(type, field);
  }
  return found;
}
