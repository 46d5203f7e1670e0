import { k8s } from "../expect-node.ts";
import type { Host } from "../hosts/types.ts";
import type { Canary } from "./canary.ts";
import { type Cluster, isControlPlane, snapshotKey } from "./cluster.ts";
import type { Fault } from "./draw.ts";
import { inject } from "./inject.ts";
import { findRemedy, judgeAfterFault, judgeDuringFault, type Sample, type Verdict } from "./rules.ts";
import type { Writer } from "./writer.ts";

export interface Rig {
  readonly cluster: Cluster;
  readonly canary: Canary;
  readonly writer: Writer;
}

interface Observation {
  readonly host: Host;
  readonly verdict: Verdict;
  readonly status: string;
  /** Why the canary failed last. */
  readonly failure: string | undefined;
}

/**
 * Injects a fault and checks the three rules on its node and on another control plane.
 * @returns the commands that were needed to heal the cluster
 * @throws when a rule is broken
 */
export async function runTrial(fault: Fault, rig: Rig): Promise<readonly string[]> {
  const { cluster, writer } = rig;
  const victim = cluster.hosts.find(({ name }) => name === fault.node) as Host;
  const bystander = cluster.hosts.find((host) => host !== victim && isControlPlane(host.name));
  const watched = bystander === undefined ? [victim] : [victim, bystander];
  const via = (host: Host): string => (isControlPlane(host.name) ? host : (bystander ?? host)).name;
  const observeAll = (judge: typeof judgeAfterFault): Promise<readonly Observation[]> =>
    Promise.all(
      watched.filter(({ isOn }) => isOn).map((host) => observe(host, () => rig.canary(host.name, via(host)), judge)),
    );

  // No copy can replace the data of an only control plane, so its owner keeps snapshots.
  const losesOnlyCopy = bystander === undefined && fault.target.includes("datastore.db");
  const inSnapshot = writer.acknowledged.length;
  if (losesOnlyCopy) await victim.run("k8s", "snapshot", "save");

  const end = await inject(fault, victim, cluster);
  if (end !== undefined) {
    const during = await observeAll(judgeDuringFault);
    await end();
    expectTruth(during, "during the fault");
  }

  const commands: string[] = [];
  for (let seen = await observeAll(judgeAfterFault); ; seen = await observeAll(judgeAfterFault)) {
    expectTruth(seen, "after the fault");
    const broken = seen.find(({ verdict }) => verdict !== "works");
    if (broken === undefined) break;
    const command = findRemedy(broken.status);
    if (command === undefined || commands.includes(command)) throw ruleError(3, "does not heal", broken);
    commands.push(command);
    // The writer cannot succeed before the restore.
    if (losesOnlyCopy) writer.acknowledged.splice(inSnapshot);
    await runRemedy(command, broken);
  }

  for (const { name } of watched.filter((host) => isControlPlane(host.name))) {
    const lost = await writer.findLost(name);
    if (lost.length > 0)
      throw new Error(`rule 1: ${name} has lost ${lost.length} writes, the first of them ${lost[0]}`);
  }
  return commands;
}

async function observe(
  host: Host,
  canary: () => Promise<string | undefined>,
  judge: typeof judgeAfterFault,
): Promise<Observation> {
  const start = performance.now();
  const samples: Sample[] = [];
  for (;;) {
    const begunAt = performance.now() - start;
    const before = await readStatus(host);
    const failure = await canary();
    const status = await readStatus(host);
    const isReady = saysReady(before) === saysReady(status) ? saysReady(status) : undefined;
    samples.push({ begunAt, endedAt: performance.now() - start, isReady, works: failure === undefined });
    const verdict = judge(samples);
    if (verdict !== undefined) return { host, verdict, status, failure };
    await new Promise((resolve) => setTimeout(resolve, 3_000));
  }
}

async function readStatus(host: Host): Promise<string> {
  const { stdout, stderr } = await k8s(host, ["status", "--timeout", "20s"]);
  return `${stdout.split("\n")[0]}\n${stderr}`;
}

const saysReady = (status: string): boolean => /^cluster status: +ready/.test(status);

/** Runs a command as printed. It confirms a question, and supplies the key that only the owner of a snapshot has. */
async function runRemedy(command: string, broken: Observation): Promise<void> {
  const key = command.includes("snapshot restore") ? ` --key-file ${snapshotKey}` : "";
  const yes = /snapshot restore|k8s recover/.test(command) ? " --yes" : "";
  const line = `${command.replace(/ --key-file \S+/, "")}${key}${yes}`;
  const { exitCode, stderr } = await broken.host.tryRun(["sh", "-c", line], { timeoutMs: 600_000 });
  if (exitCode !== 0)
    throw ruleError(3, `prints '${command}', which fails with: ${stderr.trim().split("\n").at(-1)}`, broken);
}

function expectTruth(observations: readonly Observation[], when: string): void {
  const wrong = observations.find(({ verdict }) => verdict === "lies");
  if (wrong !== undefined) throw ruleError(2, `has a wrong status ${when}`, wrong);
}

function ruleError(rule: number, what: string, { host, status, failure }: Observation): Error {
  return new Error(`rule ${rule}: ${host.name} ${what}\ncanary: ${failure ?? "works"}\n${status}`);
}
