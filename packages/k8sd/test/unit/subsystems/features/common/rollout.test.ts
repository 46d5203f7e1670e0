import { describe, expect, test } from "vitest";
import { rolloutProblem } from "../../../../../src/subsystems/features/common/rollout.ts";
import { fakeKube } from "../fake-kube.ts";

const signal = new AbortController().signal;
const deployment = { kind: "Deployment", namespace: "kube-system", name: "web" } as const;
const daemonSet = { ...deployment, kind: "DaemonSet" } as const;
const running = { spec: { replicas: 1 }, status: { replicas: 1, updatedReplicas: 1, availableReplicas: 1 } };
const waiting = (reason: string, message = "") => ({
  status: { containerStatuses: [{ image: "docker.io/x/web:1", state: { waiting: { reason, message } } }] },
});

describe("rolloutProblem", () => {
  test("finds none in a running Deployment or DaemonSet, also while a node is down", async () => {
    const status = { desiredNumberScheduled: 3, updatedNumberScheduled: 3, numberAvailable: 2 };
    const kube = fakeKube({ "deployments/web": running, "daemonsets/web": { status } });
    expect(await rolloutProblem(kube, deployment, signal)).toBeUndefined();
    expect(await rolloutProblem(kube, daemonSet, signal)).toBeUndefined();
  });

  test("names the labels of a DaemonSet that fits no node", async () => {
    const spec = { template: { spec: { nodeSelector: { ingress: "ture" } } } };
    const kube = fakeKube({ "daemonsets/web": { spec, status: { desiredNumberScheduled: 0 } } });
    expect(await rolloutProblem(kube, daemonSet, signal)).toMatch(/^no node can run web, .* labels ingress=ture /);
  });

  test.each([
    ["toomanyrequests: You have reached your unauthenticated pull rate limit", "a login or a mirror"],
    ["unexpected status from HEAD request to https://r.example/v2/: 429 Too Many Requests", "a login or a mirror"],
    ["tls: failed to verify certificate: x509: certificate signed by unknown authority", "system CAs"],
    ["proxyconnect tcp: dial tcp 192.0.2.1:3128: connect: connection refused", "Check the proxy"],
    ["dial tcp 192.0.2.1:4290: i/o timeout", "Let the nodes reach its registry"],
  ])("shows why a pull fails, also during the back-off: %s", async (cause, remedy) => {
    const image = '"docker.io/x/web:1"';
    const failed = `failed to pull and unpack image ${image}: failed to resolve reference ${image}: ${cause}`;
    const problemOf = (pod: object) =>
      rolloutProblem(fakeKube({ "deployments/web": {}, "pods/web-1": pod }), deployment, signal);
    const problem = await problemOf(waiting("ErrImagePull", failed));
    expect(problem).toContain(`cannot pull docker.io/x/web:1: ${cause}. `);
    expect(problem).toContain(remedy);
    const backOff = `Back-off pulling image ${image}: ErrImagePull: ${failed}`;
    expect(await problemOf(waiting("ImagePullBackOff", backOff))).toBe(problem);
  });

  test("shortens the message of a pull to its end, in one line", async () => {
    const pod = waiting("ErrImagePull", `${"x".repeat(5000)}\n\u001b403 Forbidden`);
    const problem = await rolloutProblem(fakeKube({ "deployments/web": {}, "pods/web-1": pod }), deployment, signal);
    expect(problem).toMatch(/^cannot pull \S+: …x{386} 403 Forbidden\. /);
  });

  test.each([
    ["it does not exist", {}, "Deployment web does not exist yet"],
    ["it has just been created", { "deployments/web": {} }, "web is starting"],
    [
      "an image is missing",
      { "deployments/web": {}, "pods/web-1": waiting("ImagePullBackOff") },
      "cannot pull docker.io/x/web:1. Let the nodes reach its registry, or import an archive of the image on each node.",
    ],
    [
      "its program ends",
      { "deployments/web": {}, "pods/web-1": waiting("CrashLoopBackOff", "back-off 10s") },
      "CrashLoopBackOff: back-off 10s",
    ],
    [
      "a container is being created",
      { "deployments/web": {}, "pods/web-1": waiting("ContainerCreating") },
      "web is starting",
    ],
    [
      "no node takes the Pod",
      {
        "deployments/web": {},
        "pods/web-1": { status: { conditions: [{ type: "PodScheduled", status: "False", message: "0/1 nodes" }] } },
      },
      "no node can run its Pod: 0/1 nodes",
    ],
    [
      "its change has not been noticed yet",
      {
        "deployments/web": {
          ...running,
          metadata: { generation: 2 },
          status: { ...running.status, observedGeneration: 1 },
        },
      },
      "web is starting",
    ],
    [
      "the previous version still runs",
      { "deployments/web": { ...running, status: { replicas: 2, updatedReplicas: 1, availableReplicas: 1 } } },
      "web is starting",
    ],
  ])("explains that %s", async (_case, objects, problem) => {
    expect(await rolloutProblem(fakeKube(objects), deployment, signal)).toBe(problem);
  });
});
