import type { CertificateAuthorityStatus, CertificateStatus, ClusterStatus, DatastoreMember } from "@k8sd/api-types";
import { residualTime } from "../format/certificates.ts";
import { reasonText, unreachableText } from "../format/mesh.ts";
import { logOf, wordsOf } from "./conditions.ts";
import type { ClusterFacts } from "./facts.ts";
import { featuresOf } from "./features.ts";
import { brokenLinks, liveLinks } from "./mesh-links.ts";
import type { Problem, State } from "./view.ts";

const dayMs = 86_400_000;
const severity: readonly State[] = ["failed", "warning", "unknown", "ok"];
/** k8sd restarts within seconds, for example in an upgrade. */
const restartMs = 10_000;

type Find = (facts: ClusterFacts) => readonly Problem[];

/** Everything that somebody should look at, the most serious first. Each has another subject. */
export function problemsOf(facts: ClusterFacts): readonly Problem[] {
  if (facts.status.failure?.kind === "no-cluster") return [withoutCluster(facts.node)];
  const finders: readonly Find[] = [
    ofDaemon,
    ofConditions,
    ofNodes,
    ofLinks,
    ofDatastore,
    ofCertificates,
    ofFeatures,
    ofOperations,
    ofSnapshots,
    ofUpgrade,
  ];
  const found = finders.flatMap((find) => find(facts));
  return found.toSorted((a, b) => severity.indexOf(a.state) - severity.indexOf(b.state));
}

function withoutCluster(node: string): Problem {
  const message = "The node is not part of a Kubernetes cluster.";
  return { state: "unknown", subject: node, message, command: "sudo k8s bootstrap" };
}

const ofDaemon: Find = ({ status: { failure, at }, now }) => {
  if (failure === undefined || (at !== undefined && now - at < restartMs)) return [];
  const since = at === undefined ? {} : { since: new Date(at).toISOString() };
  const message = `k8sd does not tell the status: ${failure.message}`;
  return [{ state: "failed", subject: "k8sd", message, command: logOf("k8sd"), ...since }];
};

const ofConditions: Find = ({ status: { value }, certificates, datastore }) =>
  (value?.conditions ?? []).flatMap((condition) => {
    if (condition.ok || condition["caused-by"] !== undefined) return [];
    // Such members are problems of their own.
    if (condition.name === "DatastoreMembersRespond" && datastore.value?.members.some(({ problem }) => problem))
      return [];
    // These certificates are problems of their own.
    const isShown = certificates.value?.certificates.some(({ name }) => condition.message.includes(name));
    if (condition.name === "CertificatesRenewed" && condition.reason === "External" && isShown) return [];
    const { message, ...words } = wordsOf(condition);
    const text = condition.name === "NodesReady" ? withoutNodes(message, awayNodes(value)) : message;
    if (text === "") return [];
    const state = value?.ready === true || condition.harmless ? "warning" : "failed";
    return [{ state, message: text, ...words }];
  });

type Nodes = NonNullable<ClusterStatus["nodes"]>;

function awayNodes(status: ClusterStatus | undefined): Nodes {
  const nodes = status?.nodes ?? [];
  return nodes.filter(({ state, liveness }) => state === "active" && (liveness === "dead" || liveness === "left"));
}

/** Nodes that do not answer are problems of their own. */
function withoutNodes(message: string, nodes: Nodes): string {
  const names = new Set(nodes.map(({ name }) => name));
  const parts = message.split("; ").filter((part) => !part.split(/[\s:,]+/).some((word) => names.has(word)));
  return parts.every((part) => part.startsWith("and ")) ? "" : parts.join("; ");
}

const ofNodes: Find = ({ status, mesh }) =>
  awayNodes(status.value).map(({ name, liveness, "last-contact": since }) => {
    const problem = mesh.value?.peers.find((peer) => peer.name === name)?.problem;
    const reason = problem === undefined ? "" : `: ${unreachableText(problem)}`;
    const what = liveness === "left" ? "k8sd was stopped there." : `It does not answer${reason}.`;
    const message = `${what} Start it, or remove it for good with 'k8s remove-node ${name}'.`;
    return {
      state: "failed",
      subject: name,
      message,
      command: "sudo k8s mesh",
      ...(since === undefined ? {} : { since }),
    };
  });

const shownNames = 3;

/** Both nodes are alive for others. A firewall that closes a port of this node is a condition. */
const ofLinks: Find = (facts) => {
  const { status, mesh } = facts;
  const ports = status.value?.conditions?.find(({ name, ok }) => name === "PortsOpen" && !ok)?.message ?? "";
  const links = liveLinks(facts).filter(({ from, to }) => !ports.includes(from) || !ports.includes(to));
  const port = mesh.value?.peers[0]?.addresses[0]?.split(":").at(-1) ?? "6401";
  return brokenLinks(links).map(({ name, others, reason }) => {
    const more = others.length - shownNames;
    const names = `${others.slice(0, shownNames).join(", ")}${more > 0 ? ` and ${more} more` : ""}`;
    const open = reason === "tcp" || reason === "no-answer" ? ` Open TCP port ${port} between them.` : "";
    const message = `It does not reach ${names}: ${reasonText[reason]}.${open} 'k8s mesh' on ${name} tells more.`;
    return { state: "warning", subject: name, message, command: "sudo k8s mesh" };
  });
};

const ofDatastore: Find = ({ datastore: { value }, status }) => {
  const away = new Set(awayNodes(status.value).map(({ name }) => name));
  return (value?.members ?? []).flatMap((member) => {
    const found = away.has(member.name) ? undefined : memberProblem(member);
    if (found === undefined) return [];
    return [{ ...found, subject: `Datastore on ${member.name}`, command: "sudo k8s datastore status" }];
  });
};

/** The conditions report the quota. */
function memberProblem({ problem, alarms = [] }: DatastoreMember): Pick<Problem, "state" | "message"> | undefined {
  if (problem !== undefined) return { state: "failed", message: `It does not answer: ${problem}.` };
  const others = alarms.filter((alarm) => alarm !== "NOSPACE");
  return others.length === 0
    ? undefined
    : { state: "failed", message: `It has raised an alarm: ${others.join(", ")}.` };
}

const externalRemedy =
  " Let your CA sign this request, and use the certificate with 'k8s refresh-certs --external-certificates FILE'.";

/** k8sd renews its certificates after half of their life, so these are late, or somebody else has to renew them. */
const ofCertificates: Find = ({ certificates: { value }, now }) => {
  if (value === undefined) return [];
  const near = <C extends CertificateStatus | CertificateAuthorityStatus>(list: readonly C[], limits: Limits) =>
    list.filter((each) => isNearEnd(each, now, limits)).toSorted((a, b) => (a.expires < b.expires ? -1 : 1));
  const problems = (
    list: readonly (CertificateStatus | CertificateAuthorityStatus)[],
    command: string,
    remedy = "",
  ): Problem[] => {
    const [first, ...others] = list;
    if (first === undefined) return [];
    const rest = Date.parse(first.expires) - now;
    const more =
      others.length === 0
        ? ""
        : ` So ${others.length === 1 ? "does" : "do"} ${others.map(({ name }) => name).join(", ")}.`;
    const message =
      rest <= 0 ? `It has expired.${more}${remedy}` : `It expires in ${residualTime(rest)}.${more}${remedy}`;
    return [{ state: rest <= 0 ? "failed" : "warning", subject: `Certificate ${first.name}`, message, command }];
  };
  const own = value.certificates.filter((each) => !each["externally-managed"]);
  const external = near(
    value.certificates.filter((each) => each["externally-managed"]),
    { days: 60, part: 1 / 2 },
  );
  return [
    ...problems(near(own, { days: 60, part: 1 / 4 }), "sudo k8s refresh-certs --expires-in 1y"),
    ...problems(external, `sudo k8s certs csr ${external[0]?.name ?? ""}`, externalRemedy),
    ...problems(near(value["certificate-authorities"], { days: 365, part: 1 / 4 }), "sudo k8s certs rotate"),
  ];
};

interface Lifetime {
  readonly issued?: string | undefined;
  readonly expires: string;
}

interface Limits {
  readonly days: number;
  /** Of the lifetime. */
  readonly part: number;
}

function isNearEnd({ issued, expires }: Lifetime, now: number, { days, part }: Limits): boolean {
  const lifetime = issued === undefined ? Number.POSITIVE_INFINITY : Date.parse(expires) - Date.parse(issued);
  return Date.parse(expires) - now < Math.min(days * dayMs, lifetime * part);
}

/** Starting features have no time yet. */
const ofFeatures: Find = ({ status: { value } }) => {
  if (value === undefined) return [];
  return featuresOf(value).flatMap(({ name, enabled, message }) => {
    if (enabled || !message.startsWith("not ready")) return [];
    return [{ state: "warning", subject: `Feature ${name}`, message, command: "sudo k8s kubectl get pods -A" }];
  });
};

/** The last failure of each kind in the last day, unless the operation has succeeded since. */
const ofOperations: Find = ({ operations: { value = [] }, now }) => {
  const seen = new Set<string>();
  return value.flatMap(({ id, kind, state, error = "", "finished-at": since }) => {
    if (seen.has(kind) || since === undefined) return [];
    seen.add(kind);
    if (state !== "failed" || now - Date.parse(since) > dayMs) return [];
    const command = `sudo k8s operations follow ${id}`;
    return [{ state: "warning", subject: `Operation ${kind}`, message: `It failed: ${error}`, command, since }];
  });
};

const ofSnapshots: Find = ({ snapshots: { value } }) => {
  if (value?.failed === undefined) return [];
  const message = `The last attempt failed: ${value.error ?? "unknown"}`;
  const command = "sudo k8s snapshot schedule";
  return [{ state: "warning", subject: "Scheduled snapshot", message, command, since: value.failed }];
};

const ofUpgrade: Find = ({ upgrade: { value } }) => {
  if (value?.phase !== "failed") return [];
  const message = `It failed: ${value.reason ?? "unknown"}`;
  return [{ state: "warning", subject: "Upgrade", message, command: "sudo k8s upgrade status" }];
};
