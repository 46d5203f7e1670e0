import { checkServerIdentity } from "node:tls";
import { Client, credentials, type ServiceError, status } from "@grpc/grpc-js";
import { urlHost } from "@k8sd/lib/address.ts";

export type GrpcTarget =
  | { readonly socket: string }
  | { readonly url: string; readonly ca: Buffer; readonly cert: Buffer; readonly key: Buffer };

export interface GrpcCall {
  readonly target: GrpcTarget;
  /** `/package.Service/Method` */
  readonly method: string;
  /** Default: the empty message. */
  readonly request?: Uint8Array;
  /** Default: 3 s. */
  readonly timeoutMs?: number;
  readonly signal: AbortSignal;
}

const answerMs = 3000;

const channelOptions = {
  // The limit of containerd and kubelet. A list of Pods has all of their annotations.
  "grpc.max_receive_message_length": 16 * 1024 * 1024,
  // The environment's proxy is for downloads.
  "grpc.enable_http_proxy": 0,
  // A shared connection would make a probe wait for the backoff of the previous one.
  "grpc.use_local_subchannel_pool": 1,
  "grpc.enable_channelz": 0,
  // An IP address cannot be a TLS server name.
  "grpc.ssl_target_name_override": "localhost",
};

/**
 * Makes one unary call to a component on this node, over a new connection, and returns the response message.
 * @throws an error whose `code` is the gRPC status
 */
export async function grpcCall(call: GrpcCall): Promise<Buffer> {
  const { target, method, request = new Uint8Array(), timeoutMs = answerMs, signal } = call;
  signal.throwIfAborted();
  const client = connect(target);
  const { promise, resolve, reject } = Promise.withResolvers<Buffer>();
  const running = client.makeUnaryRequest(
    method,
    (message: Uint8Array) => Buffer.from(message),
    (message: Buffer) => message,
    request,
    { deadline: Date.now() + timeoutMs },
    (error, answer = Buffer.alloc(0)) => {
      if (error === null) resolve(answer);
      else if (signal.aborted) reject(signal.reason);
      else reject(Object.assign(new Error(reasonOf(error, timeoutMs)), { code: error.code }));
    },
  );
  const cancel = (): void => running.cancel();
  signal.addEventListener("abort", cancel, { once: true });
  try {
    return await promise;
  } finally {
    signal.removeEventListener("abort", cancel);
    client.close();
  }
}

function connect(target: GrpcTarget): Client {
  if ("socket" in target) return new Client(`unix:${target.socket}`, credentials.createInsecure(), channelOptions);
  const tls = credentials.createSsl(target.ca, target.key, target.cert, {
    // A certificate that the user supplied must have the loopback address, but need not have the name.
    checkServerIdentity: (_name, certificate) => checkServerIdentity(urlHost(target.url), certificate),
  });
  return new Client(new URL(target.url).host, tls, channelOptions);
}

function reasonOf({ code, details }: ServiceError, timeoutMs: number): string {
  if (code === status.DEADLINE_EXCEEDED) return `no answer within ${timeoutMs / 1000} s`;
  return /Last error: (?:Error: )?(.*?)\.? Resolution note/s.exec(details)?.[1] ?? details;
}
