import { generateKeyPairSync, verify } from "node:crypto";
import { describe, expect, test } from "vitest";
import { configMapData, signConfigMap } from "../../../../src/core/config/config-map.ts";
import { emptyClusterConfig } from "../../../../src/core/config/types.ts";

describe("the ConfigMap k8sd-config", () => {
  test("has only existing values, and always kube-proxy-enabled", () => {
    const empty = emptyClusterConfig();
    expect(configMapData(empty)).toEqual({ "cluster-domain": "cluster.local", "kube-proxy-enabled": "true" });
    const kubelet = {
      "cloud-provider": "",
      "cluster-dns": "10.152.183.10",
      "cluster-domain": "a.local",
      "control-plane-taints": ["a=<b>:NoSchedule"],
    };
    expect(configMapData({ ...empty, kubelet, network: { enabled: true } })).toEqual({
      "cloud-provider": "",
      "cluster-dns": "10.152.183.10",
      "cluster-domain": "a.local",
      "control-plane-taints": '["a=\\u003cb\\u003e:NoSchedule"]',
      "kube-proxy-enabled": "false",
    });
  });

  test("is signed over its other keys in Go's JSON encoding", () => {
    const { privateKey, publicKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
    const signed = signConfigMap({ b: "<&>", a: "1" }, privateKey);
    expect(signed).toMatchObject({ b: "<&>", a: "1" });
    const signature = Buffer.from(signed["k8sd-mac"] ?? "", "base64");
    const bytes = Buffer.from(String.raw`{"a":"1","b":"\u003c\u0026\u003e"}`);
    expect(verify("sha256", bytes, publicKey, signature)).toBe(true);
  });
});
