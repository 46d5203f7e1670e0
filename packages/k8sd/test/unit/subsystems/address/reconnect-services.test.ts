import { describe, expect, test } from "vitest";
import { type ReconnectDeps, reconnectServices } from "../../../../src/subsystems/address/reconnect-services.ts";

/** A node at 10.0.0.2 with a connection from 10.0.0.1 to this port. */
function node(remotePort = 2380, role = "control-plane") {
  const state = { addresses: ["10.0.0.1", "10.0.0.2"], isBusy: false, restarts: 0, restarted: "", reads: 0 };
  const spec = { role, securePort: 6443, addresses: ["10.0.0.2"], datastore: { engine: "etcd", peerPort: 2380 } };
  const deps = {
    host: {
      interfaces: () => [{ addresses: state.addresses.map((address) => ({ address })) }],
      services: {
        restart: async (name: string) => void Object.assign(state, { restarts: state.restarts + 1, restarted: name }),
      },
    },
    active: () => ({ node: { spec, kubernetes: true } }),
    isBusy: () => state.isBusy,
    log: { warn: () => {} },
  };
  const controller = reconnectServices(deps as unknown as ReconnectDeps, async () => {
    state.reads++;
    return [{ localAddress: "10.0.0.1", remotePort }];
  });
  return async (change: Partial<typeof state> = {}) => {
    Object.assign(state, change);
    await controller.reconcile(new AbortController().signal);
    return state;
  };
}

describe("reconnectServices", () => {
  test("restarts etcd once when the source address of a peer connection is removed", async () => {
    const run = node();
    await run();
    expect(await run()).toMatchObject({ restarts: 0, reads: 1 });
    await run({ addresses: ["10.0.0.2"] });
    expect(await run()).toMatchObject({ restarts: 1, restarted: "etcd", reads: 2 });
  });

  test("restarts the API server proxy of a worker", async () => {
    expect(await node(6443, "worker")({ addresses: ["10.0.0.2"] })).toMatchObject({ restarted: "k8s-apiserver-proxy" });
  });

  test("ignores connections to other ports", async () => {
    expect(await node(443)({ addresses: ["10.0.0.2"] })).toMatchObject({ restarts: 0 });
  });

  test("waits for the node's own address and for a running operation", async () => {
    const run = node();
    expect(await run({ addresses: [] })).toMatchObject({ restarts: 0 });
    expect(await run({ addresses: ["10.0.0.2"], isBusy: true })).toMatchObject({ restarts: 0 });
    expect(await run({ isBusy: false })).toMatchObject({ restarts: 1 });
  });
});
