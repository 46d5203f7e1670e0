import { BinaryReader, BinaryWriter } from "@bufbuild/protobuf/wire";
import { exists } from "@k8sd/lib/read-file.ts";
import { grpcCall } from "./grpc-probe.ts";

const service = "/runtime.v1.RuntimeService";
/** Stopping a Pod takes well under a second, and longer on a busy disk. */
const callMs = 30_000;
/** Pods that are stopped at the same time, because each runs network plugins. */
const parallel = 8;
/** kubelet copies a Pod's `terminationGracePeriodSeconds` to this annotation of its containers. */
const graceAnnotation = "io.kubernetes.pod.terminationGracePeriod";
const defaultGraceSeconds = 30;

/** Resolves to undefined when the runtime fails or does not respond. */
type Call = (method: string, request?: Uint8Array, timeoutMs?: number) => Promise<Buffer | undefined>;

/**
 * Stops and removes all Pods of this node through the container runtime (CRI), which releases their interfaces,
 * addresses, firewall rules and namespaces. What a runtime cannot remove, or one that does not answer, must not keep the
 * node in its cluster: `removeContainers` ends the rest when the runtime has stopped.
 */
export async function removePods(socket: string, signal: AbortSignal): Promise<void> {
  if (!(await exists(socket))) return;
  const call = callerOf(socket, signal);
  await forEachPod(call, async (request) => {
    if ((await call("StopPodSandbox", request)) !== undefined) await call("RemovePodSandbox", request);
  });
}

/**
 * Sends SIGTERM to all containers, waits for their Pods' grace periods, and releases the Pods' networks. Logs and volumes stay.
 * @param maxGraceMs limits the grace periods
 */
export async function stopPods(socket: string, maxGraceMs: number, signal: AbortSignal): Promise<void> {
  if (!(await exists(socket))) return;
  const call = callerOf(socket, signal);
  const containers = fields((await call("ListContainers")) ?? new Uint8Array(), 1);
  await Promise.all(
    containers.map((container) => {
      const seconds = Math.min(graceSeconds(container), Math.ceil(maxGraceMs / 1000));
      const request = new BinaryWriter().tag(1, 2).string(textOf(container, 1)).tag(2, 0).int64(seconds).finish();
      return call("StopContainer", request, seconds * 1000 + callMs);
    }),
  );
  await forEachPod(call, (request) => call("StopPodSandbox", request));
}

/** IDs of all Pods that the container runtime knows, running or not. */
export async function podIds(socket: string, signal: AbortSignal): Promise<ReadonlySet<string>> {
  const method = `${service}/ListPodSandbox`;
  return new Set(idsOf(await grpcCall({ target: { socket }, method, signal, timeoutMs: callMs })));
}

function callerOf(socket: string, signal: AbortSignal): Call {
  return async (name, request, timeoutMs = callMs) => {
    try {
      const body = request === undefined ? {} : { request };
      return await grpcCall({ target: { socket }, method: `${service}/${name}`, signal, timeoutMs, ...body });
    } catch {
      signal.throwIfAborted();
      return undefined;
    }
  };
}

/** @param act gets a request with the Pod's ID */
async function forEachPod(call: Call, act: (request: Uint8Array) => Promise<unknown>): Promise<void> {
  const ids = idsOf((await call("ListPodSandbox")) ?? new Uint8Array());
  while (ids.length > 0) await Promise.all(ids.splice(0, parallel).map((id) => act(withId(id))));
}

/** `annotations` is the ninth field of a container. An entry of a map has its key first and its value second. */
function graceSeconds(container: Uint8Array): number {
  const entry = fields(container, 9).find((each) => textOf(each, 1) === graceAnnotation);
  const text = entry === undefined ? "" : textOf(entry, 2);
  return /^\d+$/.test(text) ? Number(text) : defaultGraceSeconds;
}

/** `pod_sandbox_id` is the first field of both requests. */
function withId(id: string): Uint8Array {
  return new BinaryWriter().tag(1, 2).string(id).finish();
}

/** `items` is the first field of the response, `id` the first field of an item. */
function idsOf(answer: Uint8Array): string[] {
  return fields(answer, 1).map((item) => textOf(item, 1));
}

function textOf(message: Uint8Array, field: number): string {
  return Buffer.from(fields(message, field)[0] ?? []).toString("utf8");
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
