import { describe, expect, test } from "vitest";
import { findEtcdObstacle } from "../../../../../src/subsystems/upgrade/checks/check-release.ts";
import { removedIn } from "../../../../../src/subsystems/upgrade/checks/find-removed-apis.ts";

describe("etcd of the next release", () => {
  test.each([
    ["3.5.30", "3.5.31", undefined],
    ["3.5.26", "3.6.16", undefined],
    ["3.5.19", "3.5.30", undefined],
    ["3.5.19", "3.6.16", "Upgrade to a release with etcd 3.5.26 or a later 3.5 first."],
    ["3.5.25", "3.6.16", "Upgrade to a release with etcd 3.5.26 or a later 3.5 first."],
    ["3.5.30", "3.7.0", "Upgrade to a release with etcd 3.6 first."],
    ["3.6.16", "3.5.30", "Use a newer release. To return to an older state, restore a snapshot."],
    [undefined, "3.6.16", undefined],
  ])("after %s is %s: %s", (before, after, remedy) => {
    expect(findEtcdObstacle(before, after).map((obstacle) => obstacle.remedy)).toEqual(remedy ? [remedy] : []);
  });
});

test("names versions of the API that clients use and the next Kubernetes does not serve", () => {
  const metrics = `# TYPE apiserver_requested_deprecated_apis gauge
apiserver_requested_deprecated_apis{group="",removed_release="",resource="endpoints",subresource="",version="v1"} 1
apiserver_requested_deprecated_apis{group="policy",removed_release="1.37",resource="budgets",subresource="",version="v1beta1"} 1
apiserver_requested_deprecated_apis{group="policy",removed_release="1.37",resource="budgets",subresource="status",version="v1beta1"} 1
apiserver_requested_deprecated_apis{group="flows",removed_release="1.38",resource="schemas",subresource="",version="v1beta3"} 1
apiserver_request_total{code="200"} 1
`;
  const reasons = (kubernetes?: string) => removedIn(metrics, kubernetes).map(({ reason }) => reason);
  expect(reasons("1.36.9")).toEqual([]);
  expect(reasons("1.37.3")).toEqual([
    "clients use the API policy/v1beta1 budgets, which Kubernetes 1.37 does not serve",
  ]);
  expect(reasons("1.38.0")).toHaveLength(2);
  expect(reasons()).toEqual([]);
});
