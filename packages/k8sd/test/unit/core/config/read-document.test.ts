import { describe, expect, test } from "vitest";
import {
  documents,
  parseBootstrapConfig,
  parseControlPlaneJoinConfig,
  parseWorkerJoinConfig,
} from "../../../../src/core/config/user-files.ts";

describe("bootstrap file", () => {
  test.each(["", "# only a comment\n", "{}", "null"])("%j means all defaults", (text) => {
    expect(parseBootstrapConfig(text)).toEqual({});
  });

  test.each([
    ["yes", true],
    ["on", true],
    ["True", true],
    ["no", false],
    ["off", false],
    ["N", false],
  ])("reads %s as a boolean", (word, value) => {
    expect(parseBootstrapConfig(`disable-rbac: ${word}`)).toEqual({ "disable-rbac": value });
  });

  test.each([
    ["6443", 6443],
    ["0x1F", 31],
    ["010", 8],
    ["0o10", 8],
    ["0b11", 3],
    ["6_443", 6443],
    ["6443.0", 6443],
    ["1e3", 1000],
  ])("reads %s as a number", (word, value) => {
    expect(parseBootstrapConfig(`secure-port: ${word}`)).toEqual({ "secure-port": value });
  });

  test("reads plain words and numbers as text for text keys", () => {
    const text = `
pod-cidr: 10
cluster-config:
  annotations: { a: true, b: 010, c: "x" }
extra-node-kubelet-args:
  --max-pods: 0200
  --fail-swap-on: no
  --gone: null
extra-sans: [1.10, on]
`;
    expect(parseBootstrapConfig(text)).toEqual({
      "pod-cidr": "10",
      "cluster-config": { annotations: { a: "true", b: "010", c: "x" } },
      "extra-node-kubelet-args": { "--max-pods": "0200", "--fail-swap-on": "no", "--gone": null },
      "extra-sans": ["1.10", "on"],
    });
  });

  test("keeps YAML's types for the containerd configuration", () => {
    const text = "extra-node-containerd-config: { a: { b: yes, c: 010, d: 1.5, e: 'yes', f: [1, x], g: null } }";
    expect(parseBootstrapConfig(text)["extra-node-containerd-config"]).toEqual({
      a: { b: true, c: 8, d: 1.5, e: "yes", f: [1, "x"], g: null },
    });
  });

  test("reads null as absent", () => {
    expect(parseBootstrapConfig("pod-cidr:\nsecure-port: ~\ncluster-config: { dns: { enabled: null } }")).toEqual({
      "cluster-config": { dns: {} },
    });
  });

  test("supports anchors and merge keys", () => {
    const text = "extra-node-kubelet-args: &a { --v: 2, --x: a }\nextra-node-kube-proxy-args: { <<: *a, --x: b }";
    expect(parseBootstrapConfig(text)["extra-node-kube-proxy-args"]).toEqual({ "--v": "2", "--x": "b" });
  });

  test.each([
    [
      "cluster-config:\n  dns:\n    enabld: true",
      'unknown key "cluster-config.dns.enabld" (line 3)',
      'Did you mean "enabled"?',
    ],
    ["pod_cidr: 10.1.0.0/16", 'unknown key "pod_cidr" (line 1)', 'Did you mean "pod-cidr"?'],
    ["quite-something: 1", 'unknown key "quite-something" (line 1)', "Remove it."],
    ["cluster-config:\ndns:\n  enabled: true", 'unknown key "dns" (line 2)', 'Indent it below "cluster-config:".'],
    [
      "cluster-config:\n  dns:\n  enabled: true",
      'unknown key "cluster-config.enabled" (line 3)',
      "Indent it below the key that it belongs to.",
    ],
    [
      "cluster-config:\n  pod-cidr: 10.1.0.0/16",
      'unknown key "cluster-config.pod-cidr" (line 2)',
      "Move it to the beginning of its line, outside of all other keys.",
    ],
    ["pod-cidr: a\npod-cidr: b", "pod-cidr: this key stands twice (line 2)", "Keep one of them."],
    ["disable-rbac: maybe", 'disable-rbac: "maybe" is not true or false (line 1)', "Write true or false."],
    ["disable-rbac: 'yes'", 'disable-rbac: "yes" is not true or false (line 1)', "Write yes without quotes."],
    ["secure-port: high", 'secure-port: "high" is not a whole number (line 1)', "Write a whole number."],
    ["secure-port: 1.5", 'secure-port: "1.5" is not a whole number (line 1)', "Write a whole number."],
    ["pod-cidr: [a]", "pod-cidr: a list is not text (line 1)", "Write one value behind the key."],
    ["extra-sans: a, b", "extra-sans: text is not a list (line 1)", "Write a list: [first, second]."],
    ["- a", "a list is not a map of keys to values (line 1)", "Write keys with their values below it, indented."],
    ["a: [", "a bracket is not closed (line 1)", "Close it, or indent the lines up to its end."],
  ])("rejects %j", (text, message, remedy) => {
    expect(() => parseBootstrapConfig(text)).toThrow(
      expect.objectContaining({
        kind: "invalid",
        remedy,
        message: expect.stringContaining(`cannot read the configuration: ${message}`),
      }),
    );
  });

  test("rejects a document that aliases expand too far", () => {
    const levels = Array.from(
      { length: 9 },
      (_, i) => `  l${i + 1}: &l${i + 1} [${Array(9).fill(`*l${i}`).join(", ")}]`,
    );
    const text = `extra-node-containerd-config:\n  l0: &l0 [x]\n${levels.join("\n")}`;
    expect(() => parseBootstrapConfig(text)).toThrow("the document is too large");
  });

  test.each([
    ["entries", `cluster-config:\n  annotations:\n${"    a: b\n".repeat(400_000)}`],
    ["brackets", `extra-node-containerd-config: ${"{a: ".repeat(500_000)}`],
    ["dashes", `extra-sans: ${"- ".repeat(500_000)}`],
    ["question marks", "? ".repeat(500_000)],
    ["anchors", `pod-cidr: ${"&a ".repeat(500_000)}`],
    ["empty lines", "\n".repeat(1_000_000)],
    ["quotes on one line", '"'.repeat(1_000_000)],
    ["lines in a value", `extra-node-config-files:\n  a: |\n${"    x\n".repeat(700_000)}`],
    ["letters in a quoted value", `pod-cidr: "${"\\n".repeat(2_000_000)}"`],
    ["indented keys", Array.from({ length: 1_000 }, (_, depth) => `${" ".repeat(depth)}a:\n`).join("")],
  ])("rejects megabytes of %s before they become a tree", (_what, text) => {
    const before = process.memoryUsage.rss();
    expect(() => parseBootstrapConfig(text)).toThrow("the document is too large");
    expect(process.memoryUsage.rss() - before).toBeLessThan(256 * 1024 ** 2);
  });

  test("reads JSON on one line, and lists no more problems than people read", () => {
    const values = Object.fromEntries(Array.from({ length: 900 }, (_, key) => [`k${key}`, Array(20).fill("value")]));
    const config = { "extra-node-containerd-config": values };
    expect(parseBootstrapConfig(JSON.stringify(config))).toEqual(config);
    const { problems } = documents.bootstrap.check(Array.from({ length: 20_000 }, (_, key) => `k${key}:\n`).join(""));
    expect(problems).toHaveLength(100);
  });

  test("reads files of the largest size, also from JSON that escapes all letters", () => {
    const file = "é: a line of a policy\n".repeat(45_000);
    const config = { "extra-node-config-files": { a: file, b: file } };
    const json = JSON.stringify(config).replaceAll("é", "\\u00e9");
    expect(json.length).toBeGreaterThan(2 * 1024 ** 2);
    expect(parseBootstrapConfig(json)).toEqual(config);
  });

  test("rejects deep nesting without a stack overflow", () => {
    expect(() =>
      parseBootstrapConfig(`extra-node-containerd-config: ${'{"a": '.repeat(500)}1${"}".repeat(500)}`),
    ).toThrow(expect.objectContaining({ kind: "invalid" }));
  });
});

test("join files accept only the keys of their role", () => {
  expect(parseControlPlaneJoinConfig('{"extra-sans": ["a"], "extra-node-etcd-args": {"--x": "1"}}')).toEqual({
    "extra-sans": ["a"],
    "extra-node-etcd-args": { "--x": "1" },
  });
  expect(() => parseWorkerJoinConfig("extra-sans: [a]")).toThrow('unknown key "extra-sans"');
  expect(() => parseControlPlaneJoinConfig("ca-crt: x")).toThrow('unknown key "ca-crt"');
});
