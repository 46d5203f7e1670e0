import { urlHost } from "@k8sd/lib/address.ts";
import { probePort } from "../../host/probe-port.ts";
import { describeMember, quorumOf } from "./member-facts.ts";
import type { EtcdMember } from "./member-types.ts";

/** Why a member does not answer. "closed": its machine is on, and a firewall closes etcd's ports. */
type Cause = "closed" | "off" | "stopped" | "unwell";

interface Silent {
  readonly name: string;
  readonly urls: readonly string[];
}

export interface AdviceOptions {
  /** Used while the members are unknown. */
  readonly endpoints: readonly string[];
  /** A port that is open on each member's machine, because this node uses it too. */
  readonly k8sdPort?: number;
}

/** Two attempts of the kernel to connect. */
const probeMs = 1_500;

/** What to do about the members that do not answer. The remedy for a closed port is another one than for a lost machine. */
export async function adviceFor(
  members: readonly EtcdMember[] | undefined,
  { endpoints, k8sdPort }: AdviceOptions,
  signal: AbortSignal,
): Promise<string> {
  const silent: readonly Silent[] =
    members === undefined
      ? endpoints.map((url) => ({ name: urlHost(url), urls: [url] }))
      : members.flatMap((member) =>
          member.health.ok || !member.started
            ? []
            : [{ name: describeMember(member), urls: [...member.clientUrls, ...member.peerUrls] }],
        );
  const causes = await Promise.all(silent.map((member) => causeOf(member, k8sdPort, signal)));
  const names = (...wanted: readonly Cause[]): string =>
    silent.flatMap(({ name }, index) => (wanted.includes(causes[index] ?? "unwell") ? [name] : [])).join(", ");
  const lost = names("off", "stopped");
  const hasQuorum = members !== undefined && quorumOf(members).has;
  const ports = [...new Set(silent.flatMap(({ urls }) => urls.map((url) => new URL(url).port)))].join(" and ");
  return [
    names("closed") && `Open the TCP ports of etcd (${ports}) in the firewall of ${names("closed")}.`,
    names("off") && `Start the machine of ${names("off")}, or connect it to the network again.`,
    names("stopped", "unwell") && `See the log of etcd on ${names("stopped", "unwell")}.`,
    lost && hasQuorum && "If a node is lost for good, remove it with 'k8s remove-node'.",
    lost && !hasQuorum && "When too many are lost for good, run 'k8s recover' on a control plane that is left.",
  ]
    .filter((sentence) => typeof sentence === "string" && sentence !== "")
    .join(" ");
}

async function causeOf({ urls }: Silent, k8sdPort: number | undefined, signal: AbortSignal): Promise<Cause> {
  const [host = ""] = urls.map(urlHost);
  const probe = (port: number) => probePort({ host, port }, signal, probeMs);
  const [own, ...answers] = await Promise.all([
    k8sdPort === undefined ? "blocked" : probe(k8sdPort),
    ...urls.map((url) => probe(Number(new URL(url).port))),
  ]);
  if (answers.every((answer) => answer === "open")) return "unwell";
  if (answers.some((answer) => answer === "refused")) return "stopped";
  return own === "blocked" && answers.every((answer) => answer === "blocked") ? "off" : "closed";
}
