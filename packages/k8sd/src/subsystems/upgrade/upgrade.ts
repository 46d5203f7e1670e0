import type { UpgradeReportResponse } from "@k8sd/api-types";
import { isKind } from "@k8sd/lib/app-error.ts";
import type { Core } from "../../core/core.ts";
import { upgradeKey } from "../../core/ledger/upgrade-records.ts";
import type { Controller } from "../../core/operations/controller.ts";
import { operation } from "../../core/operations/operation.ts";
import { storedAsIs } from "../../core/operations/plan.ts";
import { wokenBy } from "../../core/operations/triggers.ts";
import type { Member, Subsystem } from "../../core/subsystem.ts";
import { featuresPrefix } from "../features/common/records.ts";
import type { StatusApi } from "../status/api.ts";
import { unreadyReason } from "../status/unready-reason.ts";
import type { UpgradeApi } from "./api.ts";
import { createUpgradeApi } from "./api.ts";
import { createReleaseCheck } from "./checks/check-release.ts";
import { createReleases } from "./checks/releases.ts";
import { createUpgradeExecutors } from "./executors.ts";
import { holdRefresh } from "./hold-refresh.ts";
import { leadUpgrade } from "./lead-upgrade.ts";
import { upgradeOperation } from "./plan.ts";
import { publishUpgradeObject } from "./publish-upgrade-object.ts";
import { upgradeRoutes } from "./routes.ts";
import { snapRoutes } from "./snap-routes.ts";
import { upgradeOwnNode } from "./upgrade-own-node.ts";

/** The rolling upgrade with its checks, and refreshes of the snap. */
export function createUpgrade(
  core: Core,
  uses: { readonly status: StatusApi },
): Subsystem & { readonly api: UpgradeApi } {
  const { config, host, log, notices, now } = core;
  const api = createUpgradeApi(core);

  function ownUpgrade(member: Member): Controller {
    const cluster = member.hasApiServer ? member : undefined;
    const findProblems = createReleaseCheck({ run: host.run, kube: cluster?.kube, datastore: cluster?.datastore, now });
    return upgradeOwnNode({
      releases: createReleases(host),
      findProblems: (release, signal) => findProblems(core.self(), release, signal),
      unready: async (signal) => unreadyReason(await uses.status.clusterStatus(signal)),
      report: async (report, signal) =>
        member.isControlPlane
          ? api.report(report, { key: core.nodeKey.fingerprint }, signal)
          : (await core.controlPlane()).ask("reportRelease", report, signal).catch(fromEarlierVersion),
      isBusy: core.isBusy,
    });
  }

  return {
    api,
    routes: [...upgradeRoutes(api), ...snapRoutes(host.snapPackage)],
    operations: [
      operation(upgradeOperation, { input: storedAsIs(), executors: createUpgradeExecutors(core), usesMember: true }),
    ],
    memberControllers: (member) => {
      const { datastore, kube, hasApiServer, onKeys } = member;
      return [
        ownUpgrade(member),
        host.snapPackage !== undefined && holdRefresh(host.snapPackage, core),
        member.isControlPlane &&
          wokenBy(
            leadUpgrade({ datastore, kube: hasApiServer ? kube : undefined, members: api.candidates, notices, log }),
            onKeys(upgradeKey),
          ),
        hasApiServer &&
          member.afterApiServer(
            wokenBy(
              publishUpgradeObject({ config, datastore, kube }),
              config.onChange,
              onKeys(upgradeKey),
              onKeys(featuresPrefix),
            ),
          ),
      ];
    },
  };
}

/** A control plane of an earlier version has no endpoint for the report. */
function fromEarlierVersion(error: unknown): UpgradeReportResponse {
  if (isKind(error, "not-found")) return { active: false };
  throw error;
}
