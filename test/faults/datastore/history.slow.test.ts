import { decodeJoinToken } from "@k8sd/k8sd/core/ledger/join-token.ts";
import { hashOfSecret, idOfHash } from "@k8sd/k8sd/core/ledger/token-rules.ts";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { expectAgreement } from "../../expect-agreement.ts";
import { bootstrap, k8s } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Network } from "../../hosts/network.ts";
import type { Host } from "../../hosts/types.ts";
import { createNode, createNodeNetwork, waitForDaemon } from "../../node.ts";
import { joins, joinToken } from "../../scenarios/membership/join/nodes.ts";
import { createDice } from "../../sim/random.ts";
import { stagedForTests } from "../../stage.ts";
import { kill } from "../victim.ts";
import { type History, type Operation, type Sighting, violations } from "./history-check.ts";
import { listTokens, ownName, sight } from "./history-hosts.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

/** 40 seconds by default; ten minutes with K8SD_HISTORY=full. */
const full = process.env.K8SD_HISTORY === "full";
const durationMs = full ? 600_000 : 40_000;
const seed = Number(process.env.K8SD_HISTORY_SEED ?? Date.now() % 100_000);
const joiningNodes = 5;
/** Fewer names than nodes, so that names conflict. */
const names = ["a", "b", "c", "d"];
/** A run with fewer operations proves too little, so a slow machine takes longer. */
const least = full ? { joins: 60, removals: 40, faults: 80 } : { joins: 4, removals: 2, faults: 6 };
const longestMs = durationMs + 600_000;

describe.skipIf(reason !== undefined)("concurrent joins and removals", () => {
  let network: Network;
  let controlPlanes: readonly Host[] = [];
  let nodes: readonly Host[] = [];
  /** The node that joins as a control plane. All others join as workers. */
  let voter: Host | undefined;
  const dice = createDice(seed);

  beforeAll(async () => {
    const staged = await stagedForTests();
    network = await createNodeNetwork(staged);
    const create = () => createNode({ staged, network, flags: ["--agent-only"] });
    const [first, second, third, ...others] = await Promise.all(Array.from({ length: 3 + joiningNodes }, create));
    if (first === undefined || second === undefined || third === undefined) throw new Error("hosts are missing");
    controlPlanes = [first, second, third];
    nodes = others;
    voter = others[0];
    await bootstrap(first, "datastore-type: etcd\n");
    await joins(second, "c2", await joinToken(first, "c2"));
    await joins(third, "c3", await joinToken(first, "c3"));
  });
  afterAll(async () => {
    await Promise.all([...controlPlanes, ...nodes].map((host) => host[Symbol.asyncDispose]()));
    await network?.[Symbol.asyncDispose]();
  });

  async function printLogs(): Promise<void> {
    for (const host of [...controlPlanes, ...nodes]) {
      for (const unit of ["k8sd", ...(controlPlanes.includes(host) ? ["k8s-etcd"] : [])]) {
        console.log(`${host.address} ${unit}\n${(await host.journal(unit)).split("\n").slice(-40).join("\n")}`);
      }
    }
  }

  test(
    `keep tokens, names and members correct during crashes and partitions (${durationMs / 1000} s, seed ${seed})`,
    async () => {
      const began = performance.now();
      const now = (): number => Math.round(performance.now() - began);
      const operations: Operation[] = [];
      const sightings: Sighting[] = [];
      const tokens: Record<string, number> = {};
      const issued: string[] = [];
      let faults = 0;
      const did = (kind: Operation["kind"]) =>
        operations.filter((each) => each.kind === kind && each.outcome === "ok").length;
      const enough = () => did("join") >= least.joins && did("remove") >= least.removals && faults >= least.faults;
      const over = (): boolean => now() > (enough() ? durationMs : longestMs);
      const pause = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));

      /** Returns a new token, or an earlier one that may be used up or reserved by another node. */
      async function tokenFor(name: string, votes: boolean): Promise<string | undefined> {
        if (votes) return controlPlaneToken(name);
        if (issued.length > 0 && dice.chance(0.5)) return dice.pick(issued);
        const uses = dice.chance(0.5) ? 1 : 3;
        const flags = uses === 3 ? ["--uses", "3"] : dice.chance(0.5) ? [] : [name];
        const via = dice.pick(controlPlanes);
        const made = await k8s(via, ["get-join-token", "--worker", ...flags, "--timeout", "10s"], {
          timeoutMs: 30_000,
        });
        if (made.exitCode !== 0) return undefined;
        const token = made.stdout.trim();
        tokens[idOf(token)] = uses;
        issued.push(token);
        if (issued.length > 6) issued.shift();
        return token;
      }

      async function controlPlaneToken(name: string): Promise<string | undefined> {
        const made = await k8s(dice.pick(controlPlanes), ["get-join-token", name, "--timeout", "10s"], {
          timeoutMs: 30_000,
        });
        if (made.exitCode !== 0) return undefined;
        const token = made.stdout.trim();
        tokens[idOf(token)] = 1;
        return token;
      }

      async function record(
        operation: Pick<Operation, "kind" | "node" | "name"> & { token?: string },
        on: Host,
        argv: readonly string[],
      ): Promise<void> {
        const beganAt = now();
        const { exitCode, stderr } = await k8s(on, argv, { timeoutMs: 120_000 }).catch((error: unknown) => ({
          exitCode: -1,
          stderr: String(error),
        }));
        const outcome = exitCode === 0 ? "ok" : "unknown";
        operations.push({ ...operation, beganAt, endedAt: now(), outcome, output: stderr.trim().slice(-400) });
      }

      async function drive(host: Host): Promise<void> {
        const node = host.address;
        const votes = host === voter;
        while (!over()) {
          await pause(dice.between(0, 500));
          const name = await ownName(host);
          if (name === undefined) continue;
          if (name !== "") {
            if (dice.chance(0.3)) continue;
            const leaves = dice.chance(0.3);
            // Uses the address, because another node may take the name before the removal ends.
            const argv = leaves ? ["leave", "--timeout", "30s"] : ["remove-node", node, "--timeout", "30s"];
            await record({ kind: "remove", node, name }, leaves ? host : dice.pick(controlPlanes), argv);
            continue;
          }
          const wanted = votes ? "voter" : dice.pick(names);
          const token = await tokenFor(wanted, votes);
          if (token === undefined) continue;
          const argv = ["join-cluster", token, "--name", wanted, "--address", node, "--timeout", "30s"];
          await record({ kind: "join", node, name: wanted, token: idOf(token) }, host, argv);
        }
      }

      /** Disturbs one host at a time, so that the other control planes have quorum. */
      async function disturb(): Promise<void> {
        while (!over()) {
          await pause(dice.between(500, 4_000));
          faults += 1;
          const victim = dice.pick([...controlPlanes, ...nodes]);
          const isControlPlane = controlPlanes.includes(victim);
          if (dice.chance(0.4)) {
            await victim.partition(dice.pick(["both", "incoming", "outgoing"] as const));
            await pause(dice.between(500, 6_000));
            await victim.heal();
          } else {
            await kill(victim, isControlPlane && dice.chance(0.4) ? "k8s-etcd" : "k8sd");
          }
          // Lets etcd elect a new leader before the next fault.
          if (isControlPlane) await pause(2_000);
        }
      }

      async function watch(): Promise<void> {
        while (!over()) {
          const seen = await sight(controlPlanes, now);
          if (seen !== undefined) sightings.push(seen);
          await pause(300);
        }
      }

      await Promise.all([...nodes.map(drive), disturb(), watch()]);
      await network.heal();
      for (const host of [...controlPlanes, ...nodes]) await waitForDaemon(host);

      const history = async (): Promise<History> => {
        const [known] = controlPlanes;
        if (known === undefined) throw new Error("hosts are missing");
        const own = await Promise.all(nodes.map(async (host) => [host.address, await ownName(host)] as const));
        const counted = await listTokens(known);
        return {
          operations,
          sightings,
          tokens,
          end: {
            members: (await sight(controlPlanes, now))?.members ?? [],
            own: Object.fromEntries(own.flatMap(([address, name]) => (name ? [[address, name]] : []))),
            used: Object.fromEntries(counted.map(({ id, used }) => [id, used])),
          },
        };
      };
      console.log(
        `${did("join")} of ${operations.filter(({ kind }) => kind === "join").length} joins, ${did("remove")} removals, ` +
          `${faults} faults, ${sightings.length} sightings, seed ${seed}`,
      );
      // Interrupted operations must end by themselves. Then the ledger and the nodes must agree.
      const differences = async (): Promise<readonly string[]> => {
        const { end } = await history().catch((error: unknown) => ({ end: error }));
        if (!isEnd(end)) return [String(end)];
        const inLedger = end.members.filter(({ address }) => nodes.some((host) => host.address === address));
        const ledger = inLedger.map(({ address, name, state }) => `${address} ${name} ${state}`);
        const own = Object.entries(end.own).map(([address, name]) => `${address} ${name} active`);
        return [...ledger.filter((line) => !own.includes(line)), ...own.filter((line) => !ledger.includes(line))];
      };
      const settled = await expect
        .poll(differences, { timeout: 300_000, interval: 2_000 })
        .toEqual([])
        .then(
          () => undefined,
          (error: unknown) => error,
        );
      if (settled !== undefined) await printLogs();
      const found = violations(await history());
      if (found.length > 0 || settled !== undefined) console.log(JSON.stringify(await history(), undefined, 1));
      expect(found).toEqual([]);
      if (settled !== undefined) throw settled;
      const members = await Promise.all(nodes.map(async (host) => ((await ownName(host)) ? [host] : [])));
      await expectAgreement([...controlPlanes, ...members.flat()]);
      expect(did("join")).toBeGreaterThanOrEqual(least.joins);
      expect(did("remove")).toBeGreaterThanOrEqual(least.removals);
      expect(faults).toBeGreaterThanOrEqual(least.faults);
    },
    longestMs + 600_000,
  );
});

function isEnd(end: unknown): end is History["end"] {
  return !(end instanceof Error);
}

function idOf(token: string): string {
  return idOfHash(hashOfSecret(decodeJoinToken(token).secret));
}
