import type { OperationsApi } from "../../core/operations/api.ts";
import type { CertificatesApi } from "../certificates/api.ts";
import type { ConfigurationApi } from "../configuration/api.ts";
import type { MembershipApi } from "../membership/api.ts";
import type { StatusApi } from "../status/api.ts";
import type { UpgradeApi } from "../upgrade/api.ts";

/** The APIs of other subsystems that the calls use. */
export interface AgentUses {
  readonly operations: OperationsApi;
  readonly configuration: Pick<ConfigurationApi, "configure" | "kubeconfig">;
  readonly certificates: Pick<CertificatesApi["certificates"], "run">;
  readonly membership: Pick<MembershipApi, "bootstrap" | "removal">;
  readonly status: Pick<StatusApi, "clusterStatus">;
  readonly upgrade: Pick<UpgradeApi, "plan" | "status" | "apply">;
}
