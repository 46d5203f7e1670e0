import type { CertificatesStatusResponse } from "@k8sd/api-types";
import type { Core } from "../../core/core.ts";
import { requireKubernetes } from "../../core/node/require-kubernetes.ts";
import type { AuthApi } from "../auth/api.ts";
import { approveRequests } from "./approve.ts";
import { listSigningRequests } from "./list-signing-requests.ts";
import type { RefreshDeps } from "./refresh.ts";
import { createRefresh } from "./refresh.ts";
import { createAuthorities } from "./rotate-ca/authorities.ts";
import { createSealKey } from "./rotate-seal-key/seal-key.ts";
import type { WorkerSigningDeps } from "./sign-for-worker.ts";
import { createWorkerSigning } from "./sign-for-worker.ts";
import { certificatesStatus } from "./status.ts";

export type CertificatesApi = ReturnType<typeof createCertificatesApi>;

/** @param writer for everything that writes this node's certificates */
export function createCertificatesApi(
  core: Core,
  writer: RefreshDeps & Pick<WorkerSigningDeps, "lifetimeMs">,
  auth: AuthApi,
) {
  const { audit, connections, host, identity, isBusy, log, member, notices, now, paths, roster, seal } = core;
  const { exclusive, link, renewed, lifetimeMs } = writer;
  const sealKey = createSealKey(core);
  return {
    certificates: {
      ...createRefresh(writer),
      signForWorker: createWorkerSigning({ audit, lifetimeMs, member, now, paths, roster, seal }),
      /** Approves the requests of a worker's refresh. */
      approve: async (seed: bigint, signal: AbortSignal): Promise<void> => {
        const kube = await core.kube();
        if (kube !== undefined) await approveRequests(seed, kube, signal);
      },
      signingRequests: async (signal: AbortSignal) =>
        listSigningRequests(await requireKubernetes(core, "list certificate requests"), signal),
      status: (): Promise<CertificatesStatusResponse> => certificatesStatus(core),
    },
    authorities: createAuthorities({
      audit,
      auth,
      connections,
      contact: core.contact,
      exclusive,
      host,
      identity,
      isBusy,
      kube: core.kube,
      link,
      log,
      member,
      notices,
      now,
      renewed,
      roster,
      runtime: core.runtime,
      seal,
      sealKey,
    }),
    sealKey,
  };
}
