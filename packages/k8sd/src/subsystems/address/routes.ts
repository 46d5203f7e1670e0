import { toMs } from "@k8sd/lib/duration.ts";
import { answers, type Endpoint, starts } from "../../core/http/endpoint.ts";
import type { Moves } from "./move-member.ts";
import type { SetAddress } from "./set-address.ts";

export function addressRoutes(own: SetAddress, moves: Moves): readonly Endpoint[] {
  return [
    starts("setAddress", ({ requestId, caller }, { address, "public-address": publicAddress, peers, timeout }) =>
      own.setAddress({ address, publicAddress, peers, timeoutMs: toMs(timeout) }, { requestId, caller }),
    ),
    answers("moveMember", ({ caller, signal }, request) => moves.move(request, caller, signal)),
    answers("membersMoved", async (_context, request) => {
      await moves.moved(request);
      return {};
    }),
  ];
}
