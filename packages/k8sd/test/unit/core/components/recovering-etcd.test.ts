import { expect, test } from "vitest";
import { etcd, recoveringEtcd } from "../../../../src/core/components/etcd.ts";
import { aBootstrapInput } from "../../../support/bootstrap-input.ts";

const { spec: base } = aBootstrapInput({ kubernetes: false });
const spec = {
  ...base,
  datastore: {
    engine: "etcd",
    endpoints: ["https://127.0.0.1:2379"],
    clientPort: 2379,
    peerPort: 2380,
    initialCluster: { state: "existing", peers: { n1: "https://192.0.2.10:2380" } },
  },
} as const;

test("the etcd of a recovery starts a new cluster from a copy, listens only on loopback, and is otherwise unchanged", () => {
  const usual = etcd.render(spec).service;
  const alone = recoveringEtcd("/copy").render(spec).service;
  expect(alone).toEqual({
    ...usual,
    args: {
      ...usual.args,
      "--data-dir": "/copy",
      "--force-new-cluster": "true",
      "--listen-client-urls": "https://127.0.0.1:2379",
      "--listen-peer-urls": "https://127.0.0.1:2380",
    },
  });
  expect(usual.args).not.toHaveProperty("--force-new-cluster");
  expect(alone.name).toBe(usual.name);
});
