import { AppError } from "@k8sd/lib/app-error.ts";
import { describe, expect, test } from "vitest";
import { readCluster, specOf } from "../../../../src/subsystems/agent-api/cluster-object.ts";
import { bootstrapConfigOf, inTermsOfObject } from "../../../../src/subsystems/agent-api/create-cluster.ts";
import { toAgentError } from "../../../../src/subsystems/agent-api/errors.ts";

const installed = { k8sd: "1.0.0", kubernetes: "1.36.3" };

const manifest = `
apiVersion: v1alpha1
kind: Cluster
spec:
  version: 1.36.3
  clusterType: kubeadm
  disableWorkloads: false
  clusterParameters:
    apiServer:
      certSANs:
        - 192.0.2.135
    networking:
      podSubnet: 10.244.0.0/16
      svcSubnet: 10.245.0.0/16
    cni:
      type: k8sd
      version: 1.0.0
status:
  currentStatus: provisioned
`;
const example = {
  apiVersion: "v1alpha1",
  kind: "Cluster",
  spec: {
    clusterType: "kubeadm",
    networking: {
      podSubnet: "10.244.0.0/16",
      svcSubnet: "10.245.0.0/16",
      clusterCni: { name: "k8sd", version: "1.0.0" },
    },
    apiServer: { certSANs: ["192.0.2.135"] },
    version: "1.36.3",
    disableWorkloads: false,
  },
};
const answered = {
  clusterType: "kubeadm",
  networking: { podSubnet: "10.244.0.0/16", svcSubnet: "10.245.0.0/16", cniName: "k8sd", cniVersion: "1.0.0" },
  apiServer: { certSANs: ["192.0.2.135"] },
  version: "1.36.3",
  disableWorkloads: false,
};

function problemsIn(body: unknown): readonly string[] {
  try {
    const text = typeof body === "string" ? body : JSON.stringify(body);
    bootstrapConfigOf(readCluster(text), installed);
  } catch (error) {
    expect(error).toBeInstanceOf(AppError);
    return toAgentError(error, "").fields.map(({ field }) => field);
  }
  return [];
}

describe("the Cluster object", () => {
  test.each([
    ["the manifest", manifest],
    ["the JSON example", JSON.stringify(example)],
    ["an answer", JSON.stringify({ ...example, spec: answered })],
  ])("is read from %s", (_name, body) => {
    const read = readCluster(body);
    expect(specOf(read.wish)).toEqual(answered);
    expect(bootstrapConfigOf(read, installed)).toEqual({
      "cluster-config": {
        network: { enabled: true },
        dns: { enabled: true },
        "metrics-server": { enabled: false },
      },
      "pod-cidr": "10.244.0.0/16",
      "service-cidr": "10.245.0.0/16",
      "extra-sans": ["192.0.2.135"],
    });
  });

  const spec = { version: "v1.36.3" };

  test("takes a pair of ranges for both IP families", () => {
    const networking = { podSubnet: "10.244.0.0/16,fd01::/56", svcSubnet: "10.245.0.0/16,fd98::/108" };
    expect(bootstrapConfigOf(readCluster(JSON.stringify({ spec: { ...spec, networking } })), installed)).toMatchObject({
      "pod-cidr": networking.podSubnet,
      "service-cidr": networking.svcSubnet,
    });
  });

  test.each([
    ["spec", {}],
    ["spec.version", { spec: { clusterType: "kubeadm" } }],
    ["spec.version", { spec: { version: "1.26.5" } }],
    ["spec.clusterType", { spec: { ...spec, clusterType: "k3s" } }],
    ["kind", { kind: "Pod", spec }],
    ["apiVersion", { apiVersion: "v1", spec }],
    ["spec.networking.podSubnt", { spec: { ...spec, networking: { podSubnt: "10.0.0.0/8" } } }],
    ["spec.disableWorkloads", { spec: { ...spec, disableWorkloads: "maybe" } }],
    ["spec.networking.clusterCni.name", { spec: { ...spec, networking: { clusterCni: { name: "calico" } } } }],
    ["spec.clusterParameters.cni.type", { spec: { ...spec, clusterParameters: { cni: { type: "flannel" } } } }],
    ["spec.networking.cniManifestURL", { spec: { ...spec, networking: { cniManifestURL: "https://a.example" } } }],
    ["spec.storage.clusterCsi.name", { spec: { ...spec, storage: { clusterCsi: { name: "ceph" } } } }],
    ["spec.extraArgs", { spec: { ...spec, extraArgs: { "--disable": "traefik" } } }],
    [
      "spec.clusterRuntime.clusterCri.registryAuth.username",
      {
        spec: {
          ...spec,
          clusterRuntime: {
            customiseClusterRuntime: true,
            clusterCri: { privateRegistryFQDN: "r.example", registryAuth: { isAuthRequired: true } },
          },
        },
      },
    ],
  ])("names %s when it cannot be used", (field, body) => {
    expect(problemsIn(body)).toEqual([field]);
  });

  test("names all problems at once, and a value that differs between two dialects", () => {
    const both = {
      networking: { podSubnet: "10.1.0.0/16" },
      clusterParameters: { networking: { podSubnet: "10.2.0.0/16" } },
    };
    expect(problemsIn({ spec: { ...spec, ...both } })).toEqual(["spec.clusterParameters.networking.podSubnet"]);
    expect(problemsIn({ spec: { version: "1.2.3", clusterType: "k0s" } })).toEqual([
      "spec.version",
      "spec.clusterType",
    ]);
  });

  test("configures a private registry with its mirrors and credentials", () => {
    const clusterCri = {
      privateRegistryFQDN: "r.example/team",
      privateRegistryEndpoints: ["https://mirror.example:5000"],
      skipTls: true,
      registryAuth: { isAuthRequired: true, username: "ann", password: "secret" },
    };
    const body = { spec: { ...spec, clusterRuntime: { customiseClusterRuntime: true, clusterCri } } };
    const config = bootstrapConfigOf(readCluster(JSON.stringify(body)), installed);
    const access = { tls: { insecure_skip_verify: true }, auth: { username: "ann", password: "secret" } };
    expect(config["extra-node-containerd-config"]).toEqual({
      version: 2,
      plugins: {
        "io.containerd.grpc.v1.cri": {
          registry: {
            mirrors: { "r.example": { endpoint: ["https://mirror.example:5000"] } },
            configs: { "r.example": access, "mirror.example:5000": access },
          },
        },
      },
    });
  });

  test("adds what an administrator has set, unless the object says otherwise", () => {
    const defaults = { "cluster-config": { dns: { enabled: false } }, "pod-cidr": "10.9.0.0/16", "etcd-port": 2400 };
    const body = { spec: { ...spec, networking: { podSubnet: "10.1.0.0/16" } } };
    expect(bootstrapConfigOf(readCluster(JSON.stringify(body)), installed, defaults)).toMatchObject({
      "cluster-config": { network: { enabled: true }, dns: { enabled: false } },
      "pod-cidr": "10.1.0.0/16",
      "etcd-port": 2400,
    });
  });

  test("keeps what an administrator has set beside the object's values", () => {
    const defaults = {
      "cluster-config": {
        dns: { "upstream-nameservers": ["10.0.0.53"] },
        "local-storage": { "local-path": "/data" },
      },
      "extra-sans": ["lb.example"],
    };
    const more = { storage: { clusterCsi: { name: "local-path-storage" } }, apiServer: { certSANs: ["k8s.example"] } };
    const read = readCluster(JSON.stringify({ spec: { ...spec, ...more } }));
    expect(bootstrapConfigOf(read, installed, defaults)).toMatchObject({
      "cluster-config": {
        dns: { enabled: true, "upstream-nameservers": ["10.0.0.53"] },
        "local-storage": { enabled: true, "local-path": "/data" },
      },
      "extra-sans": ["lb.example", "k8s.example"],
    });
  });

  test("names each field that the bootstrap refuses", () => {
    const read = readCluster(JSON.stringify({ spec: { ...spec, networking: { podSubnet: "x", svcSubnet: "y" } } }));
    const problem = (field: string) => ({ field, message: `invalid ${field}`, remedy: `Give ${field} a CIDR.` });
    const details = { problems: [problem("pod-cidr"), problem("service-cidr"), problem("etcd-port")] };
    const error = new AppError("invalid", "invalid pod-cidr", { field: "pod-cidr", details });
    expect(toAgentError(inTermsOfObject(error, read), "").fields.map(({ field }) => field)).toEqual([
      "spec.networking.podSubnet",
      "spec.networking.svcSubnet",
      "etcd-port",
    ]);
  });

  test("ignores the runtime while it is not customised", () => {
    const clusterRuntime = { customiseClusterRuntime: false, clusterCri: { registryAuth: { isAuthRequired: true } } };
    expect(problemsIn({ spec: { ...spec, clusterRuntime } })).toEqual([]);
  });
});
