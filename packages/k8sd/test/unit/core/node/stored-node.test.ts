import { readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import type { NodeSpec } from "../../../../src/core/components/component.ts";
import { emptyClusterConfig } from "../../../../src/core/config/types.ts";
import type { Host } from "../../../../src/core/host/host.ts";
import { createPaths } from "../../../../src/core/host/paths.ts";
import { changeNode, nodeFacts } from "../../../../src/core/node/spec.ts";
import { storedFields, storedNode } from "../../../../src/core/node/stored-node.ts";
import { aBootstrapInput } from "../../../support/bootstrap-input.ts";

interface ReadyMade {
  readonly nodeId: string;
  readonly config: object;
  readonly view: NodeSpec;
}

const released = (name: string): Record<string, unknown> =>
  JSON.parse(readFileSync(new URL(`../../../../../../test/released/41d8484/${name}.json`, import.meta.url), "utf8"));

const identities = Object.entries(released("identity")) as [string, { view: ReadyMade }][];
const operations = Object.entries(released("operations")) as [string, { plan: { input: ReadyMade } }[]][];
const nodes = [
  ...identities.map(([name, { view }]) => [name, view] as const),
  ...operations.flatMap(([name, unfinished]) => unfinished.map(({ plan }) => [name, plan.input] as const)),
];

describe("a node that k8sd 0.1 stored", () => {
  test.each(nodes)("runs the same services on the same machine: %s", (_name, stored) => {
    const node = storedNode(stored.view).read(stored);
    expect(node.nodeId).toBe(stored.nodeId);
    expect(node.config).toEqual({ ...emptyClusterConfig(), ...stored.config });
    expect(JSON.parse(JSON.stringify(node.spec))).toMatchObject(stored.view);
  });

  test("has the current paths, and the user's directory for containerd", () => {
    const [[, stored] = []] = nodes;
    if (stored === undefined) throw new Error("there is no such node");
    const older = createPaths({ ...stored.view.paths, snap: "/snap/k8s/41", containerdBase: "/elsewhere" });
    const now = { ...stored.view, paths: createPaths({ ...stored.view.paths, containerdBase: undefined }) };
    const { paths } = storedNode(now).read({ ...stored, view: { ...stored.view, paths: older } }).spec;
    expect(paths.bin).toBe("/snap/k8s/current/bin");
    expect(paths.containerd.config).toBe("/elsewhere/etc/containerd/config.toml");
  });
});

describe("a stored node", () => {
  const node = aBootstrapInput({ kubernetes: true });
  const form = storedNode(node.spec);

  test("has its inputs without its computed spec", () => {
    expect(form.write(node)).not.toHaveProperty("spec");
    expect(form.read(JSON.parse(JSON.stringify(form.write(node))))).toEqual(node);
  });

  test("depends on the machine that reads it", () => {
    const moved = storedNode({ ...node.spec, loopback: "::1" }).read(form.write(node));
    expect(moved.spec.loopback).toBe("::1");
  });

  test("follows an address that the machine gets after the start of k8sd", () => {
    let address = "127.0.0.1";
    const interfaces = () => [
      { name: "lo", addresses: [{ address, family: address === "::1" ? 6 : 4, prefix: 8, internal: true }] },
    ];
    const host = { paths: node.spec.paths, cgroups: "v2", interfaces } as unknown as Host;
    const stored = storedNode(nodeFacts({ host, machine: node.spec.machine }));
    expect(stored.read(form.write(node)).spec.loopback).toBe("127.0.0.1");
    address = "::1";
    expect(stored.read(form.write(node)).spec.loopback).toBe("::1");
  });

  test("is converted in the fields of an operation's input", () => {
    const input = { epoch: 2, before: node, after: changeNode(node, { epoch: 2 }) };
    const fields = storedFields<typeof input, "before" | "after">(["before", "after"], form);
    expect(fields.write(input)).toMatchObject({ epoch: 2, after: { epoch: 2 } });
    expect(JSON.stringify(fields.write(input))).not.toContain('"spec"');
    expect(fields.read(JSON.parse(JSON.stringify(fields.write(input))))).toEqual(input);
  });
});
