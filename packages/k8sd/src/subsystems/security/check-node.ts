import type { SecurityReport } from "@k8sd/api-types";
import type { NodeSpec } from "../../core/components/component.ts";
import { datastoreService } from "../../core/node/record.ts";
import type { Evaluate, Outcome } from "./check.ts";
import { apiServerChecks } from "./checks/api-server.ts";
import { controllerChecks } from "./checks/controllers.ts";
import { datastoreChecks } from "./checks/datastore.ts";
import { nodeChecks } from "./checks/node.ts";
import type { Observed } from "./observe-components.ts";

/**
 * Evaluates sections 1 to 4 of the benchmark on a control plane, and section 4 on a worker.
 * @param ownArgs the arguments from this node's bootstrap or join file
 */
export async function checkNode(
  spec: NodeSpec,
  ownArgs: NodeSpec["extraArgs"],
  components: readonly Observed[],
): Promise<SecurityReport> {
  const ofControlPlane = { ...apiServerChecks, ...controllerChecks, ...datastoreChecks };
  const all = { ...(spec.role === "control-plane" ? ofControlPlane : {}), ...nodeChecks };

  function outcomeOf(component: string, evaluate: Evaluate): Outcome | Promise<Outcome> {
    const wanted = component === "datastore" ? datastoreService(spec) : component;
    if (wanted === undefined) return { status: "skipped", detail: "the datastore is external; check its own machines" };
    const found = components.find(({ name }) => name === wanted);
    if (found === undefined) return { status: "skipped", detail: `this node has no ${wanted}` };
    const { name, settings, unitFile } = found;
    if (settings !== undefined) return evaluate({ spec, name, settings, unitFile, ownArgs: ownArgs[name] ?? {} });
    return { status: "fail", detail: `${name} does not run`, fix: ["sudo k8s status   # reports why"] };
  }

  const checks = await Promise.all(
    Object.entries(all).flatMap(([component, list]) =>
      list.map(async ([id, kind, title, evaluate]) => {
        const { status, detail, fix = [] } = await outcomeOf(component, evaluate);
        return { id, title, scored: kind === "scored", status, detail, fix: [...fix] };
      }),
    ),
  );
  return {
    benchmark: "CIS Kubernetes Benchmark 1.12",
    node: spec.name,
    checks: checks.sort((a, b) => sortKey(a.id).localeCompare(sortKey(b.id))),
    notes: components.flatMap(({ name, newerFiles }) =>
      newerFiles.map((file) => `${file} has changed since ${name} started, so the results apply after its restart.`),
    ),
  };
}

const sortKey = (id: string): string => id.replace(/\d+/g, (number) => number.padStart(2, "0"));
