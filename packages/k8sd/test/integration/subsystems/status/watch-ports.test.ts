import { expect, test } from "vitest";
import type { Notice } from "../../../../src/core/node/notices.ts";
import { type PortWatchDeps, watchPorts } from "../../../../src/subsystems/status/watch-ports.ts";

const config = { apiserver: {}, datastore: {} };
const self = { id: "a", node: { kubernetes: true, config, spec: { name: "a", role: "control-plane" } } };
const other = {
  id: "b",
  name: "b",
  role: "control-plane",
  addresses: ["127.0.0.1"],
  k8sdAddress: "127.0.0.1:6400",
  podCidrs: [],
};

test("reports a port that stays closed, with the command that hangs and the remedy, until it is open", async () => {
  let closed = [{ node: "a", address: "10.0.0.1", port: 10_250, program: "kubelet" }];
  let notice: Notice | undefined;
  const watch = watchPorts(() => self as ReturnType<Parameters<typeof watchPorts>[0]>, {
    members: () => [other] as unknown as ReturnType<PortWatchDeps["members"]>,
    contact: () => "answers",
    ask: async () => ({ from: "b", closed }),
    notices: {
      set: (_name, next) => {
        notice = next;
      },
    },
  });
  const { signal } = new AbortController();
  await watch.reconcile(signal);
  expect(notice).toBeUndefined();
  await watch.reconcile(signal);
  expect(notice).toEqual({
    reason: "Closed",
    harmless: true,
    message:
      "A firewall closes port 10250 (kubelet) of a for b: 'kubectl logs' and 'kubectl exec' hang for its Pods. Open TCP port 10250 on a (10.0.0.1).",
  });
  closed = [];
  await watch.reconcile(signal);
  expect(notice).toBeUndefined();
});
