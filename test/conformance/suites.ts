import type { FeatureImage } from "@k8sd/k8sd/core/components/feature-images.ts";
import { conformanceTests, conformanceTools } from "../../packaging/upstream/conformance-image.ts";
import { gatewayConformance } from "../../packaging/upstream/echo-image.ts";
import type { Result } from "../run/result.ts";
import type { Cluster, ClusterOptions } from "./cluster.ts";
import { runGatewayTests } from "./gateway-tests.ts";
import { runKubernetesTests } from "./kubernetes-tests.ts";

export interface Suite extends ClusterOptions {
  /** Entries of packaging/upstream/components.yaml. */
  readonly programs: readonly string[];
  readonly images: readonly FeatureImage[];
  /** @param focus a regular expression for the names of tests @param logs a folder for the logs of failures */
  run(cluster: Cluster, focus: string | undefined, logs: string): Promise<Result>;
}

const focused = (pattern: string | undefined): readonly string[] =>
  pattern === undefined ? [] : [`--focus=${pattern}`];

const policies: Suite = {
  programs: [conformanceTests, conformanceTools],
  images: ["coredns"],
  features: ["dns"],
  // Test hosts share the machine's kernel, which need not have SCTP.
  run: (cluster, focus, logs) =>
    runKubernetesTests(cluster, ["--focus-file=network/netpol/", "--skip=SCTPConnectivity", ...focused(focus)], logs),
};

/** Each suite gets its own cluster. */
export const suites: Readonly<Record<string, Suite>> = {
  kubernetes: {
    programs: [conformanceTests, conformanceTools],
    images: ["coredns", "local-path-provisioner", "busybox"],
    features: ["dns", "local-storage"],
    run: (cluster, focus, logs) =>
      runKubernetesTests(
        cluster,
        ["--label-filter=Conformance && (sig-network || sig-storage)", ...focused(focus)],
        logs,
      ),
  },
  policies,
  "policies-tunnel": { ...policies, hasRouter: true },
  gateway: { programs: [gatewayConformance], images: ["traefik"], features: ["gateway"], run: runGatewayTests },
};
