import { describe, expectTypeOf, test } from "vitest";
import type { Container, Manifest } from "../../../../src/core/kube/resources.ts";
import { probes } from "../../../../src/subsystems/features/common/system-pods.ts";

const metadata = { name: "web" };
const workload = { selector: {}, template: {} };
const manifest = expectTypeOf<Manifest>;

/** The compiler runs these tests: it reports a `@ts-expect-error` above a line without an error. */
describe("Manifest", () => {
  test("rejects a misspelt field", () => {
    manifest({ apiVersion: "apps/v1", kind: "Deployment", metadata, spec: { ...workload, replicas: 1 } });
    // @ts-expect-error
    manifest({ apiVersion: "apps/v1", kind: "Deployment", metadata, spec: { ...workload, replcas: 1 } });
  });

  test("rejects a field of another kind, and a wrong version", () => {
    // @ts-expect-error
    manifest({ apiVersion: "apps/v1", kind: "DaemonSet", metadata, spec: { ...workload, replicas: 1 } });
    // @ts-expect-error
    manifest({ apiVersion: "v1", kind: "DaemonSet", metadata, spec: workload });
  });

  test("rejects a misspelt field of a container or a probe", () => {
    expectTypeOf<Container>({ name: "web", imagePullPolicy: "Never", ...probes({ port: 80 }, { port: 80 }) });
    // @ts-expect-error
    expectTypeOf<Container>({ name: "web", imagePulPolicy: "Never" });
    // @ts-expect-error
    probes({ port: 80, pth: "/" }, { port: 80 });
  });

  test("rejects a misspelt field of a custom resource", () => {
    const apiVersion = "metallb.io/v1beta1";
    manifest({ apiVersion, kind: "IPAddressPool", metadata, spec: { addresses: [], avoidBuggyIPs: true } });
    // @ts-expect-error
    manifest({ apiVersion, kind: "IPAddressPool", metadata, spec: { addresses: [], avoidBuggyIps: true } });
  });
});
