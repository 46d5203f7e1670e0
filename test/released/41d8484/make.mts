/** Creates the files in this folder by running the released commit. README.md has the command. */
import { createNodeNetwork, faultEnvironment } from "../make/checkout.mts";
import {
  agentsOn,
  bootstrapping,
  cutAt,
  etcd,
  kubernetes,
  loopback,
  type Made,
  makeClusters,
  nodeDb,
  postgres,
  staged,
} from "../make/clusters.mts";
import { bootstrap, joinCluster, k8s } from "../make/content.mts";
import { identityOf } from "../make/rows.mts";

/** A joined node, and nodes with a power failure during a join. */
async function joins(): Promise<Record<string, Made>> {
  await using network = await createNodeNetwork(staged);
  const make = (name: string) => agentsOn(network)(name, { env: faultEnvironment });
  await using n1 = await make("n1");
  await using n2 = await make("n2");
  await using n3 = await make("n3");
  await using n4 = await make("n4");
  await bootstrap(n1, "datastore-type: etcd");
  const token = (...argv: string[]) => k8s(n1, ["get-join-token", ...argv]);
  await joinCluster(n2, "n2", await token("n2"));
  const [ofControlPlane, ofWorker] = [await token("n3"), await token("--worker")];
  return {
    "control-plane-joined": { identity: identityOf(nodeDb(n2)) },
    "control-plane-joining": await cutAt(n3, 8, () => joinCluster(n3, "n3", ofControlPlane)),
    "worker-joining": await cutAt(n4, 4, () => joinCluster(n4, "n4", ofWorker)),
  };
}

await makeClusters({ kubernetes, loopback, etcd, postgres, bootstrapping, joins }, ["known", "identity", "operations"]);
