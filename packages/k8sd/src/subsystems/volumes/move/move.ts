import { randomUUID } from "node:crypto";
import { join } from "node:path";
import type { CreateVolumeRequest, MoveVolumesRequest, MoveVolumesResponse } from "@k8sd/api-types";
import { AppError, errorText } from "@k8sd/lib/app-error.ts";
import type { Core } from "../../../core/core.ts";
import { type Node, nodes, pods } from "../../../core/kube/resources.ts";
import { recordAudit } from "../../../core/node-db/record-audit.ts";
import { oncePerRequest } from "../../../core/operations/deferred.ts";
import type { AuditedRequest } from "../../../core/operations/start-audited.ts";
import { listAll } from "../../features/common/list-all.ts";
import type { Cluster, OpenCluster } from "../cluster.ts";
import { hostnameOf, listLocalVolumes } from "../local-volume.ts";
import { findVolume, type Group, groupOf, obstacleOn } from "./choose.ts";
import { type MoveInput, planMove } from "./plan.ts";

type Order = Omit<MoveVolumesRequest, "timeout">;

const maxMoveMs = 7 * 24 * 3_600_000;
const checkMs = 60_000;

const endOf = (node: Node) => ({ name: node.metadata?.name ?? "", hostname: hostnameOf(node) });

/** Moves the volumes of one group of Pods to another node. */
export function createMove(core: Core, open: OpenCluster) {
  const requests = oncePerRequest(core.runner, (result) => (result ?? { moved: [] }) as MoveVolumesResponse);

  function nodeNamed(who: string): string {
    const member = core.members().find(({ id, name, addresses }) => [id, name, ...addresses].includes(who));
    if (member !== undefined) return member.name;
    throw new AppError("not-found", `cannot move volumes: ${JSON.stringify(who)} is not a node`, {
      remedy: "See 'k8s status --nodes'.",
    });
  }

  /** @returns undefined when there is nothing to move */
  async function prepare(order: Order, signal: AbortSignal): Promise<MoveInput | undefined> {
    if ((order.claim === undefined) === (order.from === undefined)) {
      throw new AppError("invalid", "cannot move volumes: give either claim or from");
    }
    const cluster = await open();
    const { kube } = cluster;
    const [source, target] = [order.from, order.to].map((who) => (who === undefined ? undefined : nodeNamed(who)));
    const all = await listLocalVolumes(kube, signal);
    const asked =
      order.claim === undefined ? all.filter(({ node }) => node === source) : [findVolume(order.claim, all)];
    const allPods = await listAll(pods, kube, signal);
    // Checks all groups before the first one moves.
    const [group] = asked.map((volume) => groupOf(volume, all, allPods));
    const [first] = asked;
    if (group === undefined || first === undefined || first.node === target) return undefined;
    const by = core.self().nodeId;
    for (const { claim, move } of group.volumes) {
      const other = core.members().find(({ id }) => id === move?.by && id !== by);
      if (other) throw new AppError("conflict", `cannot move ${claim}: ${other.name} is moving it`);
    }
    const paths = group.volumes.map(({ path }) => path);
    const request = { directory: cluster.directory(), paths, measure: false };
    const found = await cluster.ask(first.node, "inspectVolumes", request, signal);
    const problem = Object.values(found.volumes).find((each) => each.problem !== undefined)?.problem;
    if (problem !== undefined) throw new AppError("conflict", `cannot move ${first.claim}: ${problem}`);
    const candidates = (await listAll(nodes, kube, signal)).filter(({ metadata }) =>
      target === undefined ? metadata?.name !== first.node : metadata?.name === target,
    );
    const id = randomUUID();
    return {
      id,
      by,
      from: endOf(await kube.get(nodes, { name: first.node }, { signal })),
      to: endOf(await chooseTarget(candidates, group, cluster, signal)),
      hasPods: group.pods.length > 0,
      volumes: group.volumes.map(({ name, claim, path, hasImage, bytes, reserve, object, move }) => {
        const type = (hasImage ? object.spec?.local?.fsType : "directory") as CreateVolumeRequest["type"];
        const home = join(cluster.directory(), `${name}.${id.slice(0, 8)}`);
        return { name, claim, path, hasImage, heldBy: move?.id, copy: { home, bytes, reserve, type } };
      }),
    };
  }

  return (order: Order, timeoutMs: number, { requestId, caller }: AuditedRequest) =>
    requests.run(requestId, async () => {
      const input = await prepare(order, AbortSignal.timeout(checkMs));
      if (input === undefined) return undefined;
      const limitMs = Math.ceil(Math.min(timeoutMs || maxMoveMs, maxMoveMs));
      const run = core.runner.start(planMove(input, requestId), { timeoutMs: limitMs });
      const details = { volumes: input.volumes.map(({ name }) => name).join(), to: input.to.name };
      recordAudit(core.audit, caller, { action: "move-volumes", details }, run.result);
      return run;
    });
}

/** The node with the most free space among those on which the Pods can run. */
async function chooseTarget(candidates: readonly Node[], group: Group, cluster: Cluster, signal: AbortSignal) {
  const reasons: string[] = [];
  const request = { directory: cluster.directory(), paths: [], measure: false };
  const rate = async (node: Node) => {
    const { name } = endOf(node);
    try {
      const obstacle = obstacleOn(node, group.pods);
      if (obstacle !== undefined) throw new Error(`node ${name}: ${obstacle}`);
      return [{ node, free: (await cluster.ask(name, "inspectVolumes", request, signal))["free-bytes"] }];
    } catch (error) {
      reasons.push(errorText(error));
      return [];
    }
  };
  const [best] = (await Promise.all(candidates.map(rate))).flat().sort((a, b) => b.free - a.free);
  if (best !== undefined) return best.node;
  const why = reasons.slice(0, 5).join("; ") || "there is no other node";
  throw new AppError("conflict", `cannot move ${group.volumes[0]?.claim}: ${why}`);
}
