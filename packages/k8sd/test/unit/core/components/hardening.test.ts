import { describe, expect, test } from "vitest";
import { parse } from "yaml";
import { allComponents } from "../../../../src/core/components/all-components.ts";
import type { NodeSpec } from "../../../../src/core/components/component.ts";
import { kubeApiserver } from "../../../../src/core/components/kube-apiserver.ts";
import { renderKubeletConfig } from "../../../../src/core/components/kubelet-config.ts";
import { applyDefaults } from "../../../../src/core/config/defaults.ts";
import { emptyClusterConfig } from "../../../../src/core/config/types.ts";
import { aBootstrapInput, aPreparation } from "../../../support/bootstrap-input.ts";
import { aNode } from "./support.ts";

const { security } = aBootstrapInput({ kubernetes: true }).spec;
const gibibyte = 1024 ** 3;

const newNode = (over: Partial<NodeSpec> = {}): NodeSpec => aNode({ security, ...over });
const kubeletOf = (node: NodeSpec) => parse(renderKubeletConfig(node));
const apiServerWith = (args: Record<string, string | null>) =>
  kubeApiserver.render(newNode({ extraArgs: { "kube-apiserver": args } }));

describe("the security keys", () => {
  test("are on in a new cluster and off in an older one", () => {
    const keys = ["reserve-resources", "limit-pod-pids", "deny-external-ips", "audit-log"];
    const all = (value: boolean) => ({ ...Object.fromEntries(keys.map((key) => [key, value])), profile: "none" });
    expect(security).toEqual(all(true));
    expect(applyDefaults(emptyClusterConfig()).security).toEqual(all(false));
  });

  test("reject an unknown profile", () => {
    const config = { "cluster-config": { security: { profile: "CIS" } } };
    expect(() => aPreparation({ kubernetes: true, config })).toThrow("security.profile must be one of: none, cis");
  });
});

describe("kubelet in a new cluster", () => {
  test.each([
    ["control-plane", 0.5, 1, 3_500, { cpu: "210m", memory: "192Mi", pid: "256" }, 1_024],
    ["control-plane", 4, 2, 32_768, { cpu: "220m", memory: "864Mi", pid: "4096" }, 16_384],
    ["worker", 4, 2, 32_768, { cpu: "70m", memory: "352Mi", pid: "4096" }, 16_384],
    ["worker", 256, 64, 2_000_000, { cpu: "690m", memory: "8096Mi", pid: "249856" }, 999_424],
    ["worker", 0, 0, 0, { cpu: "50m", memory: "0Mi", pid: "0" }, undefined],
  ] as const)("has limits for a %s with %d GiB", (role, gibibytes, cpus, tasks, kubeReserved, podPidsLimit) => {
    const machine = { ...aNode().machine, size: { memoryBytes: gibibytes * gibibyte, cpus, tasks } };
    const config = kubeletOf(newNode({ role, machine }));
    expect([config.kubeReserved, config.podPidsLimit]).toEqual([kubeReserved, podPidsLimit]);
  });

  test("keeps its file when the kernel reports slightly less after a boot", () => {
    const of = (less: number) => {
      const size = { memoryBytes: 4_100_000_000 - less * 4096, cpus: 2, tasks: 31_200 - less };
      return renderKubeletConfig(newNode({ machine: { ...aNode().machine, size } }));
    };
    expect(of(50)).toBe(of(0));
  });

  // The memory manager does not start unless --reserved-memory equals the sum of all reservations.
  test.each([
    { "--reserved-memory": "0:memory=100Mi", "--memory-manager-policy": "Static" },
    { "--system-reserved": "memory=1Gi" },
    { "--kube-reserved": "cpu=100m" },
    { "--kube-reserved": null },
  ])("reserves nothing beside %j", (kubelet) => {
    expect(kubeletOf(newNode({ extraArgs: { kubelet } }))).not.toHaveProperty("kubeReserved");
  });
});

describe("kube-apiserver in a new cluster", () => {
  const [enable, disable] = ["--enable-admission-plugins", "--disable-admission-plugins"];

  test.each([
    [{}, "NodeRestriction,DenyServiceExternalIPs"],
    [{ [enable]: "AlwaysPullImages" }, "AlwaysPullImages,DenyServiceExternalIPs"],
    [{ [enable]: "DenyServiceExternalIPs,NodeRestriction" }, "DenyServiceExternalIPs,NodeRestriction"],
    [{ [disable]: "DenyServiceExternalIPs" }, "NodeRestriction"],
    [{ [enable]: null }, undefined],
  ])("with the arguments %j enables %s", (args, plugins) => {
    expect(apiServerWith(args).service.args[enable]).toBe(plugins);
  });

  test("writes a bounded audit log without the content of objects", () => {
    const { service, directories } = apiServerWith({});
    expect(service.args).toMatchObject({ "--audit-log-maxsize": "10", "--audit-log-maxbackup": "10" });
    expect(directories).toContainEqual({ path: "/var/snap/k8s/common/var/log/audit", mode: 0o700, own: true });
    const policy = service.files.find(({ path }) => path === service.args["--audit-policy-file"]);
    expect(new Set(String(policy?.content).match(/level: \w+/g))).toEqual(new Set(["level: None", "level: Metadata"]));
  });

  test.each(["--audit-log-path", "--audit-webhook-config-file"])("sets no limits beside the user's %s", (flag) => {
    const names = Object.keys(apiServerWith({ [flag]: "/mine" }).service.args);
    expect(names.filter((name) => name.startsWith("--audit")).sort()).toEqual([flag, "--audit-policy-file"].sort());
  });
});

describe("the profile cis", () => {
  const cis = { ...aNode().security, profile: "cis" };

  test("binds the controllers to the loopback address that the host has", () => {
    const node = aNode({ security: cis, loopback: "::1" });
    const bound = allComponents.filter(
      (each) => each.wanted(node) && each.render(node).service.args["--bind-address"] === "::1",
    );
    expect(bound.map(({ name }) => name)).toEqual(["kube-controller-manager", "kube-scheduler"]);
  });

  test("lets a user switch the default for seccomp off", () => {
    expect(kubeletOf(aNode({ security: cis })).seccompDefault).toBe(true);
    const extraArgs = { kubelet: { "--seccomp-default": "false" } };
    expect(kubeletOf(aNode({ security: cis, extraArgs }))).not.toHaveProperty("seccompDefault");
  });
});
