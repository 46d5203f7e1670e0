import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { stringify } from "yaml";
import { webImage } from "../../../packaging/upstream/images/names.ts";
import { becomesReady, bootstrap, k8s, kubectl } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Host } from "../../hosts/types.ts";
import { createNode } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { ledgerSet } from "./workloads.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const config = stringify({
  "cluster-config": {
    network: { enabled: true },
    "local-storage": { enabled: true, "local-path": "/var/lib/volumes" },
  },
});

const claim = {
  apiVersion: "v1",
  kind: "PersistentVolumeClaim",
  metadata: { name: "notes" },
  spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "10Mi" } } },
};

/** A Pod that runs a script beside the volume, and ends. */
const podWith = (name: string, script: string) => ({
  apiVersion: "v1",
  kind: "Pod",
  metadata: { name },
  spec: {
    restartPolicy: "Never",
    containers: [
      {
        name: "shell",
        image: webImage,
        imagePullPolicy: "IfNotPresent",
        command: ["sh", "-c", script],
        securityContext: { runAsUser: 1000 },
        volumeMounts: [{ name: "notes", mountPath: "/notes" }],
      },
    ],
    volumes: [{ name: "notes", persistentVolumeClaim: { claimName: "notes" } }],
  },
});

describe.skipIf(reason !== undefined)("local-storage", () => {
  let host: Host;
  beforeAll(async () => {
    const images = ["local-path-provisioner", "busybox"] as const;
    host = await createNode({ staged: await stagedForTests({ images }) });
    await bootstrap(host, config);
    await becomesReady(host);
  });
  afterAll(() => host?.[Symbol.asyncDispose]());

  const apply = async (...objects: object[]): Promise<void> => {
    await host.writeFile("/root/objects.yaml", objects.map((object) => stringify(object)).join("---\n"));
    await kubectl(host, "apply", "-f", "/root/objects.yaml");
  };
  const runPod = async (name: string, script: string): Promise<string> => {
    await apply(podWith(name, script));
    await kubectl(host, "wait", `pod/${name}`, "--for=jsonpath={.status.phase}=Succeeded", "--timeout=180s");
    return kubectl(host, "logs", name);
  };
  const feature = async (name: string): Promise<unknown> => {
    const { stdout } = await k8s(host, ["status", "--output-format", "json"]);
    return (JSON.parse(stdout) as Record<string, unknown>)[name];
  };

  test("a Pod reads what an earlier Pod wrote to the volume", async () => {
    await apply(claim);
    await runPod("writer", "echo remember > /notes/note");
    await kubectl(host, "delete", "pod", "writer");
    expect(await runPod("reader", "cat /notes/note")).toBe("remember\n");
    await expect
      .poll(() => feature("local-storage"))
      .toMatchObject({
        enabled: true,
        message: "enabled at /var/lib/volumes",
      });
  });

  test("each replica of a StatefulSet keeps its own volume", async () => {
    await apply(ledgerSet());
    await kubectl(host, "rollout", "status", "statefulset/ledger", "--timeout=240s");
    await kubectl(host, "delete", "pod", "ledger-1");
    await kubectl(host, "rollout", "status", "statefulset/ledger", "--timeout=240s");
    const names = (pod: string) => kubectl(host, "exec", pod, "--", "cat", "/data/names").catch(String);
    await expect.poll(() => names("ledger-1"), { timeout: 60_000 }).toBe("ledger-1\nledger-1\n");
    expect(await names("ledger-2")).toBe("ledger-2\n");
  });

  test("disabling local-storage keeps volumes and their data", async () => {
    expect((await k8s(host, ["disable", "local-storage"])).exitCode).toBe(0);
    await expect.poll(() => kubectl(host, "get", "storageclass", "-o", "name")).toBe("");
    await expect
      .poll(() => kubectl(host, "-n", "kube-system", "get", "deployment", "-o", "name"))
      .not.toContain("local-path-provisioner");
    expect(await kubectl(host, "get", "pvc", "notes", "-o", "jsonpath={.status.phase}")).toBe("Bound");
    expect(await runPod("reader-later", "cat /notes/note")).toBe("remember\n");
  });
});
