import { webImage } from "../../../packaging/upstream/images/names.ts";
import { becomesReady, bootstrap, k8s, kubectl } from "../../expect-node.ts";
import { until } from "../../hosts/until.ts";
import { createNodeNetwork } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { etcdConfig, joins, joinToken } from "../membership/join/nodes.ts";
import { createReleaseHost, stageEarlierPrograms, stageRelease } from "./release-host.ts";

/** A web server whose disruption budget allows one of three Pods to be missing. */
const web = `
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 3
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      terminationGracePeriodSeconds: 1
      containers: [{ name: web, image: "${webImage}", volumeMounts: [{ name: cache, mountPath: /cache }] }]
      volumes: [{ name: cache, emptyDir: {} }]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: web }
spec:
  minAvailable: 2
  selector: { matchLabels: { app: web } }
`;

/** Creates the control planes n1 to n3 and some workers with the release 0.1.0 and a Deployment. The release 0.2.0 waits on each. */
export async function createUpgradableCluster(workerNames: readonly string[]) {
  await using open = new AsyncDisposableStack();
  const staged = await stagedForTests();
  const earlier = await stageEarlierPrograms(staged);
  const network = open.use(await createNodeNetwork(staged));
  const create = async (name: string) =>
    open.use(await createReleaseHost({ name, staged: earlier, network, version: "0.1.0" }));
  const controlPlanes = await Promise.all([create("n1"), create("n2"), create("n3")]);
  const workers = await Promise.all(workerNames.map(create));
  const [founder, ...others] = controlPlanes;
  const hosts = [...controlPlanes, ...workers];

  await bootstrap(founder, `${etcdConfig}cluster-config: { network: { enabled: true } }\n`);
  for (const host of others) await joins(host, host.name, await joinToken(founder, host.name));
  for (const host of workers) await joins(host, host.name, await joinToken(founder, "--worker"));
  for (const host of hosts) await becomesReady(host);
  await founder.writeFile("/root/web.yaml", web);
  await kubectl(founder, "apply", "-f", "/root/web.yaml");
  await kubectl(founder, "rollout", "status", "deployment/web", "--timeout=110s");
  for (const host of hosts) await stageRelease(host, staged.snap, "0.2.0");
  const isPlanned = async () => (await k8s(founder, ["upgrade", "plan"])).exitCode === 0;
  await until(isPlanned, { what: "a plan", timeoutMs: 300_000, everyMs: 2_000 }).catch(() =>
    // Fails with what is in the way.
    founder.run("k8s", "upgrade", "plan"),
  );
  return Object.assign(open.move(), { founder, controlPlanes, hosts });
}
