import { describe, expect, test } from "vitest";
import type { Release, ReleaseReport } from "../../../../src/core/ledger/upgrade-records.ts";
import { type Candidate, prepareUpgrade } from "../../../../src/subsystems/upgrade/prepare.ts";

const release = (kubernetes: string | undefined, k8sd = "0.4.0"): Release => ({
  revision: `${k8sd}-${kubernetes}`,
  k8sd,
  kubernetes,
});

function node(
  name: string,
  current: Release | undefined,
  next: Release | undefined,
  more: Partial<Candidate> & { readonly told?: Partial<ReleaseReport> } = {},
): Candidate {
  const { told, ...candidate } = more;
  const report = { id: name, current, next, problems: [], unready: "", ...told };
  return {
    id: name,
    name,
    role: name.startsWith("w") ? "worker" : "control-plane",
    contact: "answers",
    report,
    ...candidate,
  };
}

const [old, next] = [release("1.36.3"), release("1.37.0")];
const reasons = (candidates: readonly Candidate[]) => prepareUpgrade(candidates).problems.map(({ reason }) => reason);

describe("plan of an upgrade", () => {
  test("changes control planes first, and nodes that have the release not at all", () => {
    const { to, nodes, problems } = prepareUpgrade([
      node("w1", old, next),
      node("n2", old, next),
      node("n1", old, next),
      node("n3", next, undefined),
    ]);
    expect(problems).toEqual([]);
    expect(to).toEqual(next);
    expect(nodes.map(({ name, revision, from }) => [name, revision, from.kubernetes])).toEqual([
      ["n1", next.revision, "1.36.3"],
      ["n2", next.revision, "1.36.3"],
      ["w1", next.revision, "1.36.3"],
    ]);
  });

  test("takes the release from the control planes", () => {
    const other = release("9.0.0");
    expect(prepareUpgrade([node("n1", old, next), node("w1", old, other)]).to).toEqual(next);
    expect(prepareUpgrade([node("n1", next, undefined), node("w1", old, other), node("w2", old, next)]).to).toEqual(
      next,
    );
    expect(reasons([node("n1", old, undefined), node("w1", old, other)])).toEqual([
      "a newer release waits on w1, but on no control plane",
    ]);
  });

  test("names everything that is in the way, on all nodes", () => {
    const problem = { reason: "the new kubelet refuses an argument: unknown flag: --old", remedy: "Remove it." };
    const found = reasons([
      node("n1", old, next, { told: { problems: [problem] } }),
      node("n2", old, undefined),
      node("n3", undefined, undefined),
      node("w1", old, next, { contact: { silentSince: "2026-08-21T10:00:00Z" } }),
      node("w2", old, next, { report: undefined }),
      node("w3", old, next, { told: { unready: "NodeReady: kubelet is stopped" } }),
    ]);
    expect(found).toEqual([
      "n2 does not have k8sd 0.4.0 with Kubernetes 1.37.0",
      "n3 has no package that 'k8s upgrade' can replace",
      "w1 has been silent since 2026-08-21T10:00:00Z",
      "w2 has not reported its release",
      "w3 is not ready: NodeReady: kubelet is stopped",
      "n1: the new kubelet refuses an argument: unknown flag: --old",
    ]);
  });

  test("names what several control planes find only once", () => {
    const problem = { reason: "a budget allows no eviction", remedy: "Change it." };
    const told = { problems: [problem] };
    const found = reasons([node("n1", old, next, { told }), node("n2", old, next, { told }), node("w1", old, next)]);
    expect(found).toEqual(["n1, n2: a budget allows no eviction"]);
  });

  test.each<[string, Release, Release, string | undefined]>([
    ["the next minor version", old, next, undefined],
    ["another patch", old, release("1.36.9"), undefined],
    ["another build of the same versions", old, { ...old, revision: "rebuilt" }, undefined],
    ["a final version after its candidate", release("1.37.0-rc.1"), next, undefined],
    ["a skipped minor version", release("1.35.2"), next, "Upgrade to a release with Kubernetes 1.36 first."],
    ["two skipped minor versions", release("1.34.2"), next, "Upgrade to a release with Kubernetes 1.35 first."],
    ["an older patch", release("1.36.9"), old, "Use a newer release. To return to an older state, restore a snapshot."],
    [
      "an older k8sd",
      old,
      release("1.36.3", "0.3.0"),
      "Use a newer release. To return to an older state, restore a snapshot.",
    ],
    ["a skipped k8sd", old, release("1.36.3", "0.6.0"), "Upgrade to a release with k8sd 0.5 first."],
    ["another major version", old, release("2.0.0"), "Use a release with Kubernetes 1."],
    ["k8sd alone", release(undefined), release(undefined, "0.5.0"), undefined],
  ])("%s", (_case, from, to, remedy) => {
    expect(prepareUpgrade([node("n1", from, to)]).problems.map((problem) => problem.remedy)).toEqual(
      remedy === undefined ? [] : [remedy],
    );
  });

  test("lets a worker catch up by three minor versions", () => {
    expect(reasons([node("n1", next, undefined), node("w1", release("1.34.0"), next)])).toEqual([]);
    expect(reasons([node("n1", next, undefined), node("w1", release("1.33.0"), next)])).toEqual([
      "w1 has Kubernetes 1.33.0, and an upgrade to 1.37.0 would skip a minor version",
    ]);
  });

  test("says where to begin when no release waits", () => {
    expect(prepareUpgrade([node("n1", old, undefined)])).toMatchObject({
      to: undefined,
      problems: [
        {
          remedy:
            "Run 'sudo ./install.sh --stage' of the new release on every node. For a snap, run 'sudo /snap/k8s/current/install.sh --stage FILE'.",
        },
      ],
    });
  });
});
