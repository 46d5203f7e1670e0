import { readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import type { Problem } from "../../../../src/core/config/problems.ts";
import { type DocumentKind, documents } from "../../../../src/core/config/user-files.ts";

const told = ({ at, field, why, message, remedy }: Problem) =>
  `${at?.line}:${at?.column}: ${field}: ${why ?? message}. ${remedy}`;
const problems = (kind: DocumentKind, text: string) => documents[kind].check(text).problems.map(told);
const warnings = (kind: DocumentKind, text: string) => documents[kind].check(text).warnings.map(told);

describe("a bootstrap configuration", () => {
  test("is rejected with all problems and their places", () => {
    const text = `pod-cidr: 10.1.0.0/16
service-cidr: 10.1.128.0/24
cluster-config:
  gateway:
    enabled: yes
  load-balancer:
    cidrs: [10.9.0.0/24, 10.9.1.9-10.9.1.1]
  dns: { service-ip: here }
datastore-type: etcd
datastore-servers: https://10.0.0.1:2379
extra-sans: [fine.example, "https://a.example"]
extra-node-kubelet-args:
  max-pods: 60
  --v 4: 1
extra-node-containerd-config: { plugins: { a: } }
`;
    expect(problems("bootstrap", text)).toEqual([
      `2:15: service-cidr: invalid cidr configuration: pod CIDR "10.1.0.0/16" and service CIDR "10.1.128.0/24" overlap. Choose ranges that share no address.`,
      `5:14: cluster-config.gateway.enabled: gateway requires network to be enabled. Set network.enabled to true, or gateway.enabled to false.`,
      `7:26: cluster-config.load-balancer.cidrs: load-balancer.cidrs contains an IP range ("10.9.1.9-10.9.1.1") with start IP ("10.9.1.9") greater than the stop IP ("10.9.1.1"). Use CIDRs such as 10.0.0.0/24 or ranges such as 10.0.0.10-10.0.0.20.`,
      `8:22: cluster-config.dns.service-ip: dns.service-ip must be a valid IP address. Give an address of the service CIDR.`,
      `10:20: datastore-servers: datastore-servers needs datastore-type to be external, not "etcd". Remove datastore-servers or set datastore-type: external.`,
      `11:28: extra-sans: extra-sans contains "https://a.example", which is neither an IP address nor a DNS name. Use addresses without a port and names without a scheme.`,
      `14:10: extra-node-kubelet-args: extra-node-kubelet-args contains "--v 4": its name may contain only letters, digits, '.', '_' and '-'. Give the flag as --name with a value on one line, without quotes around it.`,
      `15:44: extra-node-containerd-config: extra-node-containerd-config has no value for plugins.a. Set a value; TOML has no null.`,
    ]);
  });

  test("is rejected with all unreadable keys at once", () => {
    const text = `pod-cdir: 10.1.0.0/16
secure-port: high
disable-rbac: "yes"
cluster-config: { dns: on }
extra-sans: [a, ]
secure-port: 1
`;
    expect(problems("bootstrap", text)).toEqual([
      `1:1: pod-cdir: unknown key. Did you mean "pod-cidr"?`,
      `2:14: secure-port: "high" is not a whole number. Write a whole number.`,
      `3:15: disable-rbac: "yes" is not true or false. Write yes without quotes.`,
      `4:24: cluster-config.dns: text is not a map of keys to values. Write keys with their values below it, indented.`,
      `6:1: secure-port: this key stands twice. Keep one of them.`,
    ]);
  });

  test.each([
    ["a: 1\n\tb: 2", "2:1: : a tab indents this line. Indent with spaces."],
    ["a: 1\n---\nb: 2", "2:1: : a second document begins here. Give one document; take out the line with ---."],
    ["a:1\nb: 2", "1:1: : this line has no colon with a space behind it. Write KEY: VALUE."],
    [
      "a: b: c",
      "1:4: : this value has a colon in it, or keys below it. Put text with a colon into quotes; write nested keys on lines of their own.",
    ],
    ["a: [1", "1:6: : a bracket is not closed. Close it, or indent the lines up to its end."],
    ["a: @b", "1:4: : text cannot begin with this character. Put the text into quotes."],
    ["pod-cidr: *b", "1:11: pod-cidr: unknown alias b. Put text that begins with * into quotes, or define &b above."],
    ["```yaml\npod-cidr: 10.20.0.0/16\n```", "1:1: : a Markdown fence is not YAML. Remove the lines with ```."],
    ["secure-port:\u00a06443", "1:13: : this space is not an ordinary one. Replace it with a space."],
    [
      "cluster-config:\n  dns:\n    enabled:\u00a0on",
      "3:13: cluster-config.dns: this space is not an ordinary one. Replace it with a space.",
    ],
    [
      "pod\u200b-cidr: a",
      "1:4: pod\u200b-cidr: an invisible character stands here. Delete it, or write the line again.",
    ],
    ["pod-cidr: “a”", '1:11: pod-cidr: typographic quotes are part of the text. Write "a".'],
  ])("has plain errors for the YAML syntax: %j", (text, expected) => {
    expect(problems("bootstrap", text)).toContain(expected);
  });

  test.each([
    [
      "empty values are as good as none",
      'pod-cidr: ""\nsecure-port: 0\ncluster-config: { local-storage: { enabled: on, local-path: "" } }',
    ],
    ["one server needs no list", 'datastore-type: external\ndatastore-servers: "https://10.0.0.11:2379"'],
    ["line ends do not matter", "# all\rcluster-config:\r  network:\r    enabled: true\r"],
    ["nor does a byte-order mark", "\uFEFFpod-cidr: 10.20.0.0/16\r\n"],
  ])("%s", (_promise, text) => {
    expect(problems("bootstrap", text)).toEqual([]);
  });

  test("has warnings for accepted values that have another effect", () => {
    const text = `Pod-Cidr: 10.20.0.0/16
cluster-config:
  annotations:
    k8sd/v1alpha1/lifecycle/skip-stop-services-on-remove: "true"
    k8sd/v1alpha1/quite/something-else: "1"
    example.com/team: a
`;
    expect(warnings("bootstrap", text)).toEqual([
      `1:1: Pod-Cidr: read as "pod-cidr". Write "pod-cidr".`,
      `4:59: cluster-config.annotations: annotations contains "k8sd/v1alpha1/lifecycle/skip-stop-services-on-remove", which has no effect. Did you mean "k8sd/v1alpha/lifecycle/skip-stop-services-on-remove"?`,
      `5:41: cluster-config.annotations: annotations contains "k8sd/v1alpha1/quite/something-else", which has no effect. This release does not know it. Remove it.`,
    ]);
    expect(documents.bootstrap.check(text).value).toMatchObject({ "pod-cidr": "10.20.0.0/16" });
  });
});

describe("certificates in a configuration", () => {
  test("are checked as far as possible without the node", () => {
    const text = `ca-key: x
client-ca-crt: no certificate
kubelet-crt: x
`;
    expect(problems("bootstrap", text).map((line) => line.split(": ", 2).join(": "))).toEqual([
      "1:9: ca-key",
      "2:16: client-ca-crt",
      "3:14: kubelet-crt",
    ]);
    expect(problems("bootstrap", "ca-crt: /etc/ssl/ca.pem")).toEqual([
      "1:9: ca-crt: cannot use ca-crt: it is the name of a file, not its content. Give the certificate in PEM form, with any intermediate certificates after it.",
    ]);
    expect(problems("worker", "kubelet-key: x")).toEqual([
      "1:14: kubelet-key: cannot use kubelet-key: it is set without kubelet-crt. Supply kubelet-crt too, or leave both out to have them created.",
    ]);
  });
});

describe("a part of a cluster's configuration", () => {
  test.each([
    "gateway: { enabled: true }",
    "network: { kube-proxy-enabled: true }",
    "load-balancer: { bgp-mode: true }",
    "local-storage: { enabled: true }",
    "dns: { service-ip: 10.3.0.10 }",
  ])("is valid when some cluster fits it: %j", (text) => {
    expect(problems("cluster", text)).toEqual([]);
  });

  test("is rejected when it contradicts itself", () => {
    expect(problems("cluster", "network: { enabled: no }\ningress: { enabled: yes }")).toEqual([
      "2:21: ingress.enabled: ingress requires network to be enabled. Set network.enabled to true, or ingress.enabled to false.",
    ]);
  });
});

test("the manual's example is valid", () => {
  const page = readFileSync(new URL("../../../../../../docs/reference/configuration.md", import.meta.url), "utf8");
  const [, example = ""] = /```yaml\n(.*?)```/s.exec(page) ?? [];
  expect(example).toContain("pod-cidr");
  expect(problems("bootstrap", example)).toEqual([]);
});
