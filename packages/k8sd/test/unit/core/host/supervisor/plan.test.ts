import { describe, expect, test } from "vitest";
import { joinCommand, splitCommand } from "../../../../../src/core/host/supervisor/command-line.ts";
import { combineLayers, parseLayer } from "../../../../../src/core/host/supervisor/layer.ts";
import { planServices, withDependents, withRequired } from "../../../../../src/core/host/supervisor/plan.ts";
import { backoffDelay } from "../../../../../src/core/host/supervisor/service-runner.ts";

const plan = (...texts: string[]) => planServices(texts.map((text, index) => parseLayer(`layer ${index}`, text)));

describe("splitCommand", () => {
  test.each([
    [`a b  c`, ["a", "b", "c"]],
    [`a "b c" 'd e'`, ["a", "b c", "d e"]],
    [`a b" c"'d'\\ e`, ["a", "b cd e"]],
    [`a "x\\"y" 'it'\\''s' ""`, ["a", 'x"y', "it's", ""]],
    ["a $HOME `id` $(id) *", ["a", "$HOME", "`id`", "$(id)", "*"]],
    [`svc --x [ --default "1 2" ]`, ["svc", "--x", "--default", "1 2"]],
    [`a '[' b`, ["a", "[", "b"]],
  ])("splits %s with a shell's quoting rules", (command, argv) => {
    expect(splitCommand(command)).toEqual(argv);
  });

  test.each(["", "  ", "a 'b", 'a "b', "a \\"])("rejects %j", (command) => {
    expect(() => splitCommand(command)).toThrow(expect.objectContaining({ kind: "invalid" }));
  });

  test("reverses joinCommand", () => {
    const argv = ["/a b/run", "it's", '"', "", "$x", "[", "--a=b", "\\"];
    expect(splitCommand(joinCommand(argv))).toEqual(argv);
  });
});

describe("planServices", () => {
  test("fills in Pebble's defaults", () => {
    const { services, checks } = plan(`
services:
  svc: {override: replace, command: "run svc"}
checks:
  port: {override: replace, period: 2s, tcp: {port: 80}}
`);
    expect(services.get("svc")).toEqual({
      name: "svc",
      argv: ["run", "svc"],
      enabled: false,
      requires: [],
      environment: {},
      identity: { user: undefined, group: undefined, workingDir: "/" },
      onSuccess: "restart",
      onFailure: "restart",
      onCheckFailure: {},
      backoff: { delayMs: 500, factor: 2, limitMs: 30_000 },
      killDelayMs: 5_000,
    });
    expect(checks.get("port")).toEqual({
      name: "port",
      enabled: true,
      periodMs: 2_000,
      timeoutMs: 2_000,
      threshold: 3,
      probe: { kind: "tcp", host: "localhost", port: 80 },
    });
  });

  test.each([
    ["services: {a: {command: x}}", "override"],
    ["services: {a: {override: replace, command: x, comand: y}}", "comand"],
    ["service: {}", "service"],
    ["services: {pebble: {override: replace, command: x}}", "pebble"],
    ["services: {a: {override: replace, command: x, kill-delay: 5}}", "kill-delay"],
    ["services: {a: {override: replace, command: x, backoff-factor: 0.5}}", "backoff-factor"],
    ["services: {a: {override: replace, command: x, on-success: reboot}}", "on-success"],
    ["services: [", "layer 0"],
  ])("rejects %s and names the place", (text, place) => {
    expect(() => plan(text)).toThrow(
      expect.objectContaining({ kind: "invalid", message: expect.stringContaining(place) }),
    );
  });

  test.each([
    ["services: {a: {override: replace}}", "no command"],
    ["services: {a: {override: replace, command: x, requires: [b]}}", "requires b"],
    [
      "services: {a: {override: replace, command: x, after: [b]}, b: {override: replace, command: x, after: [a]}}",
      "a, b wait for each other",
    ],
    ["checks: {c: {override: replace}}", "exactly one"],
    ["checks: {c: {override: replace, tcp: {port: 1}, http: {url: 'http://x'}}}", "exactly one"],
    ["checks: {c: {override: replace, exec: {command: x, service-context: none}}}", "none"],
  ])("rejects %s with the reason", (text, reason) => {
    expect(() => plan(text)).toThrow(
      expect.objectContaining({ kind: "invalid", message: expect.stringContaining(reason) }),
    );
  });

  test("layers may have any line ends and encodings but an unknown one, and errors do not quote them", () => {
    const text = "# own\rsummary: caf\u00e9\r";
    expect(parseLayer("own", Buffer.from(`\uFEFF${text}`, "utf16le"))).toEqual({ summary: "caf\u00e9" });
    expect(() => parseLayer("own", Buffer.from(text, "latin1"))).toThrow(
      "own: line 2, column 13: the text is not UTF-8",
    );
    expect(() => parseLayer("own", "a: b\n\tc: secret\n")).toThrow(
      /^cannot read the layer own: [^\n]* line 2, column 1$/,
    );
  });

  test("replaces or merges entries of lower layers: scalars replaced, lists appended, maps merged", () => {
    const below =
      "services: {a: {override: replace, command: x, after: [b], environment: {A: '1', B: '2'}, startup: enabled}}";
    const merged = combineLayers([
      parseLayer("1", below),
      parseLayer("2", "services: {a: {override: merge, command: y, after: [c], environment: {B: '3'}}}"),
    ]);
    expect(merged.services.a).toEqual({
      override: "merge",
      command: "y",
      after: ["b", "c"],
      environment: { A: "1", B: "3" },
      startup: "enabled",
    });
    const replaced = combineLayers([
      parseLayer("1", below),
      parseLayer("2", "services: {a: {override: replace, command: z}}"),
    ]);
    expect(replaced.services.a).toEqual({ override: "replace", command: "z" });
  });
});

describe("service order", () => {
  const cluster = plan(`
services:
  kubelet: {override: replace, command: x, after: [containerd, kube-apiserver]}
  kube-apiserver: {override: replace, command: x, requires: [etcd]}
  containerd: {override: replace, command: x, before: [etcd]}
  etcd: {override: replace, command: x, after: [not-here]}
  proxy: {override: replace, command: x, requires: [kube-apiserver]}
`);

  test("follows after, before and requires", () => {
    expect([...cluster.services.keys()]).toEqual(["containerd", "etcd", "kube-apiserver", "kubelet", "proxy"]);
  });

  test("starts requirements first and stops dependents first", () => {
    expect(withRequired(cluster, "proxy").map(({ name }) => name)).toEqual(["etcd", "kube-apiserver", "proxy"]);
    expect(withDependents(cluster, "etcd")).toEqual(["proxy", "kube-apiserver", "etcd"]);
    expect(withDependents(cluster, "kubelet")).toEqual(["kubelet"]);
  });
});

test("backoffDelay grows with each quick exit up to its limit", () => {
  const backoff = { delayMs: 500, factor: 2, limitMs: 3_000 };
  expect([0, 1, 2, 3, 4, 50].map((failures) => backoffDelay(backoff, failures))).toEqual([
    500, 500, 1_000, 2_000, 3_000, 3_000,
  ]);
});
