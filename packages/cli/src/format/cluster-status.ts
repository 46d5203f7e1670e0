import type { ClusterStatus, Condition, FeatureStatus, NodeStatus } from "@k8sd/api-types";
import { nodeStatusFields } from "./node-status.ts";
import type { Output } from "./output.ts";
import { table } from "./table.ts";
import { oneLine } from "./terminal-text.ts";
import { wholeSeconds } from "./time.ts";
import { PlainScalar, type YamlValue } from "./yaml.ts";

const zeroTime = "0001-01-01T00:00:00Z";

/** @param nodes adds the table of nodes to the plain output */
export function clusterStatusOutput(status: ClusterStatus, { nodes = false } = {}): Output {
  return {
    plain: () => [...lines(status), ...(nodes ? nodeTable(status) : [])].join("\n"),
    notes: () => [...reasons(status), ...silent(status.nodes ?? [])].map((line) => `${line}\n`).join(""),
    json: () => json(status),
    yaml: () => yaml(status),
  };
}

/** Clients expect exactly these ten lines. */
function lines(status: ClusterStatus): readonly string[] {
  const members = status.members ?? [];
  const voters = members.filter((member) => member["datastore-role"] === "voter").length;
  const rows = [
    ["cluster status:", status.ready ? "ready" : "not ready"],
    ["control plane nodes:", members.length === 0 ? "none" : members.map(memberText).join(", ")],
    ["high availability:", (status["high-availability"] ?? voters > 2) ? "yes" : "no"],
    ["datastore:", status.datastore.type || "disabled"],
    ["network:", featureText(status.network)],
    ["dns:", featureText(status.dns)],
    ["ingress:", featureText(status.ingress)],
    ["load-balancer:", featureText(status["load-balancer"])],
    ["local-storage:", featureText(status["local-storage"])],
    // Clients expect this label without a colon.
    ["gateway", featureText(status.gateway)],
  ] as const;
  return rows.map(([label, value]) => `${label.padEnd(25)} ${value}`);
}

/** Unmet conditions: the reasons why the cluster is not ready, then the notes. Symptoms are left out. */
function reasons({ ready, conditions = [] }: ClusterStatus): string[] {
  const section = (title: string, listed: readonly Condition[]): string[] =>
    listed.length === 0
      ? []
      : ["", title, ...listed.map(({ name, reason, message }) => `  ${name}: ${oneLine(message || reason)}`)];
  const unmet = conditions.filter(({ ok, "caused-by": cause }) => !ok && cause === undefined);
  const notes = unmet.filter(({ harmless }) => ready || harmless);
  const causes = unmet.filter((condition) => !notes.includes(condition));
  return [...section("not ready because:", causes), ...section("notes:", notes)];
}

type Nodes = NonNullable<ClusterStatus["nodes"]>;

function nodeTable({ nodes = [], "heard-at": heardAt }: ClusterStatus): string[] {
  const rows = nodes.map(
    ({ name, role, address, "public-address": publicAddress, state, liveness, "last-contact": at }) => [
      name,
      role,
      publicAddress === undefined ? address : `${address} (${publicAddress})`,
      state === "active" ? (liveness ?? "active") : state,
      at === undefined ? "" : wholeSeconds(at),
    ],
  );
  const text = table([["NAME", "ROLE", "ADDRESS", "STATE", "LAST CONTACT"], ...rows]);
  return ["", text, ...(heardAt === undefined ? [] : [`as of ${wholeSeconds(heardAt)}`])];
}

/** Lists the dead nodes with their last contact. */
function silent(nodes: Nodes): string[] {
  const away = nodes.filter(({ liveness }) => liveness === "dead");
  if (away.length === 0) return [];
  const list = away.map(({ name, address, "last-contact": at }) => `  ${name} (${address}): ${contactText(at)}`);
  return ["", "not answering (see 'k8s mesh'):", ...list];
}

function contactText(at: string | undefined): string {
  return at === undefined ? "no contact since the start" : `last contact ${wholeSeconds(at)}`;
}

function memberText(member: NodeStatus): string {
  return `${member.address ?? ""} (${member["datastore-role"] ?? ""})`;
}

function featureText(feature: FeatureStatus): string {
  return oneLine(feature.message) || (feature.enabled ? "enabled" : "disabled");
}

function json(status: ClusterStatus): unknown {
  return {
    ...(status.ready ? { ready: true } : {}),
    ...(status.members?.length ? { members: status.members.map(nodeStatusFields) } : {}),
    // Empty, because the configuration may contain secrets. `k8s get` shows it.
    config: {
      network: { "kube-proxy-enabled": null },
      dns: {},
      ingress: {},
      "load-balancer": {},
      "local-storage": {},
      gateway: {},
      "metrics-server": {},
    },
    datastore: datastoreFields(status),
    dns: featureFields(status.dns),
    network: featureFields(status.network),
    "load-balancer": featureFields(status["load-balancer"]),
    ingress: featureFields(status.ingress),
    gateway: featureFields(status.gateway),
    "metrics-server": featureFields(status["metrics-server"]),
    "local-storage": featureFields(status["local-storage"]),
    ...(status.nodes === undefined ? {} : { nodes: status.nodes }),
    ...(status["heard-at"] === undefined ? {} : { "heard-at": status["heard-at"] }),
    ...(status["high-availability"] === undefined ? {} : { "high-availability": status["high-availability"] }),
    ...(status.conditions === undefined ? {} : { conditions: status.conditions }),
  };
}

function yaml(status: ClusterStatus): YamlValue {
  return {
    ready: status.ready ?? false,
    members: (status.members ?? []).map(nodeStatusFields),
    config: {},
    datastore: datastoreFields(status),
    dns: yamlFeature(status.dns),
    network: yamlFeature(status.network),
    "load-balancer": yamlFeature(status["load-balancer"]),
    ingress: yamlFeature(status.ingress),
    gateway: yamlFeature(status.gateway),
    "metrics-server": yamlFeature(status["metrics-server"]),
    "local-storage": yamlFeature(status["local-storage"]),
    ...(status.nodes === undefined ? {} : { nodes: status.nodes.map(yamlNode) }),
    ...(status["heard-at"] === undefined ? {} : { "heard-at": new PlainScalar(status["heard-at"]) }),
    ...(status["high-availability"] === undefined ? {} : { "high-availability": status["high-availability"] }),
    ...(status.conditions === undefined ? {} : { conditions: status.conditions.map(yamlCondition) }),
  };
}

function yamlNode({ "last-contact": at, ...node }: NonNullable<ClusterStatus["nodes"]>[number]): YamlValue {
  return { ...node, ...(at === undefined ? {} : { "last-contact": new PlainScalar(at) }) };
}

function yamlCondition(condition: Condition): YamlValue {
  return { ...condition, "observed-at": new PlainScalar(condition["observed-at"]) };
}

function datastoreFields(status: ClusterStatus): { type?: string; servers?: string[] } {
  const { type, servers } = status.datastore;
  return { ...(type ? { type } : {}), ...(servers?.length ? { servers } : {}) };
}

function featureFields(feature: FeatureStatus): FeatureStatus {
  const { enabled, message, version } = feature;
  return { enabled, message, version, "updated-at": feature["updated-at"] };
}

/** Omits a feature that has no status yet. */
function yamlFeature(feature: FeatureStatus): YamlValue | undefined {
  const { enabled, message, version, "updated-at": time } = feature;
  if (!enabled && message === "" && version === "" && time === zeroTime) return undefined;
  return { enabled, message, version, "updated-at": new PlainScalar(time) };
}
