import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import { AppError, errorReport } from "@k8sd/lib/app-error.ts";
import { annotation, annotationFlag } from "../../core/config/annotations.ts";
import type { KubeClient } from "../../core/kube/kube-client.ts";
import {
  type CertificateSigningRequest,
  type Condition,
  certificateSigningRequests,
} from "../../core/kube/resources.ts";
import { warnAbout } from "../../core/kube/warn.ts";
import { isTaken, withClusterLock } from "../../core/ledger/lock.ts";
import type { NodeContext } from "../../core/node/context.ts";
import { authorityOf } from "../../core/node/own-certificates.ts";
import type { LocalNode } from "../../core/node/record.ts";
import type { Controller } from "../../core/operations/controller.ts";
import { onObjects } from "../../core/operations/on-objects.ts";
import { resyncMs } from "../../core/operations/triggers.ts";
import type { KnownMember } from "../../core/peers/roster.ts";
import { certificateRow, type PairName } from "../../core/pki/certificate-table.ts";
import { lifetimes } from "../../core/pki/lifetimes.ts";
import { checkRequest, signRequest } from "../../core/pki/sign-request.ts";
import type { SuppliedPki } from "../../core/pki/supplied.ts";
import { readClusterSecrets } from "../../core/secrets/cluster-secrets.ts";
import { refuseForeignNames } from "./claimed-names.ts";
import { requestedLifetime } from "./requested-lifetime.ts";
import { identityOf } from "./worker-pki.ts";

export interface RequestSignerDeps extends Pick<NodeContext, "host" | "log" | "now" | "seal"> {
  readonly node: () => LocalNode;
  readonly members: () => readonly KnownMember[];
  readonly datastore: () => Promise<Datastore>;
  readonly kube: () => Promise<KubeClient>;
}

/** While a request waits for an approval, which a change of the configuration may give. */
const unapprovedMs = 10_000;
/** While another control plane answers them. */
const takenMs = 1_000;

const signers: Readonly<Record<string, PairName>> = {
  "k8sd.io/kubelet-serving": "kubelet",
  "k8sd.io/kubelet-client": "kubelet-client",
  "k8sd.io/kube-proxy-client": "kube-proxy-client",
};

const has = ({ status }: CertificateSigningRequest, condition: string): boolean =>
  status?.conditions?.some(({ type }) => type === condition) === true;

const isOpen = (request: CertificateSigningRequest): boolean =>
  Object.hasOwn(signers, request.spec?.signerName ?? "") &&
  !(request.status?.certificate || has(request, "Denied") || has(request, "Failed"));

/** A conflict without a field is one of Kubernetes, about a concurrent change of the request. */
const isRefusal = (error: unknown): error is AppError =>
  error instanceof AppError &&
  !error.retryable &&
  (["forbidden", "invalid"].includes(error.kind) || (error.kind === "conflict" && error.field !== undefined));

/**
 * Signs the requests that nodes make in Kubernetes with k8sd's signers, after an approval. Each is checked with the cluster's record
 * of the node, whoever approved it. k8sd's own nodes do not need this (sign-for-worker.ts).
 */
export function signRequests(deps: RequestSignerDeps): Controller {
  /**
   * @returns undefined when the cluster does not have the key of the CA
   * @throws AppError with the reason of a refusal
   */
  function sign({ spec }: CertificateSigningRequest, secrets: SuppliedPki): string | undefined {
    const { request = "", signerName = "", username = "", groups = [], usages = [], expirationSeconds } = spec ?? {};
    const refuse = (reason: string) => new AppError("forbidden", `cannot sign the request: ${reason}`);
    const row = certificateRow(signers[signerName] ?? "kubelet");
    const name = /^system:node:(.+)$/.exec(username)?.[1];
    if (name === undefined || !groups.includes("system:nodes")) throw refuse("no node made it");
    const member = deps.members().find((each) => each.name === name && each.state === "active");
    if (member === undefined) throw refuse(`${name} is not a member of this cluster`);
    refuseForeignNames(member, { config: deps.node().config, members: deps.members() });
    const wanted = ["digital signature", "key encipherment", ...row.usages.map((usage) => `${usage} auth`)];
    if (usages.length !== wanted.length || !wanted.every((usage) => usages.some((given) => given === usage)))
      throw refuse(`its usages are not ${wanted.join(", ")}`);
    const csr = Buffer.from(request, "base64").toString("utf8");
    const requester = { node: identityOf({ ...member, nodeId: member.id }, deps.node().config), role: member.role };
    const authority = row.issuer === "self" ? undefined : authorityOf(secrets, row.issuer);
    if (authority === undefined) {
      checkRequest(row.name, csr, requester);
      return undefined;
    }
    const now = deps.now();
    return signRequest(row.name, csr, {
      ...requester,
      authority,
      now: new Date(now),
      lifetimeMs: expirationSeconds === undefined ? lifetimes.leaf : requestedLifetime(expirationSeconds, now),
    });
  }

  async function answer(request: CertificateSigningRequest, kube: KubeClient, signal: AbortSignal): Promise<void> {
    const { metadata: { name = "" } = {}, status: { conditions = [] } = {} } = request;
    const isApproved = has(request, "Approved");
    const secrets = await readClusterSecrets(deps.host.paths, await deps.seal());
    const write = (subresource: "approval" | "status", status: object) =>
      kube.patch(certificateSigningRequests, { name, subresource }, { status }, { signal });
    const add = (type: string, reason: string, message: string): { readonly conditions: readonly Condition[] } => ({
      conditions: [...conditions, { type, status: "True", reason, message }],
    });
    try {
      const certificate = sign(request, secrets);
      if (!isApproved) {
        await write("approval", add("Approved", "K8sdApprove", "the request is the node's own"));
        deps.log.info({ request: name }, "Approved a certificate request");
      } else if (certificate === undefined) {
        const reason = "the cluster does not have the key of the CA, so sign the request with your CA";
        await write("status", add("Failed", "MissingCAKey", reason));
        deps.log.warn({ request: name, reason }, "Cannot sign a certificate request");
      } else {
        await write("status", { certificate: Buffer.from(certificate).toString("base64") });
        deps.log.info({ request: name }, "Signed a certificate request");
      }
    } catch (error) {
      if (!isRefusal(error)) throw error;
      const reason = errorReport(error);
      if (isApproved) await write("status", add("Failed", "K8sdDeny", reason));
      else await write("approval", add("Denied", "K8sdDeny", reason));
      const about = {
        apiVersion: "certificates.k8s.io/v1",
        kind: "CertificateSigningRequest",
        metadata: request.metadata,
      };
      await warnAbout(about, { reason: "K8sdDeny", message: reason }, kube, { now: deps.now(), signal });
      deps.log.warn({ request: name, reason }, "Refused a certificate request");
    }
  }

  const isPending = (request: CertificateSigningRequest): boolean =>
    isOpen(request) && (has(request, "Approved") || annotationFlag(deps.node().config, annotation.approveRequests));

  return {
    name: "sign-requests",
    triggers: [
      onObjects(deps.kube, {
        resource: certificateSigningRequests,
        relevant: (request) => (isOpen(request) ? request.metadata?.resourceVersion : undefined),
      }),
    ],
    reconcile: async (signal) => {
      const kube = await deps.kube();
      const list = async () => (await kube.list(certificateSigningRequests, { signal })).items;
      const requests = await list();
      if (!requests.some(isPending)) return requests.some(isOpen) ? unapprovedMs : resyncMs;
      try {
        await withClusterLock(await deps.datastore(), { name: "sign-requests", signal, waitMs: 0 }, async (held) => {
          // Another control plane may have answered some of them.
          for (const request of (await list()).filter(isPending)) await answer(request, kube, held);
        });
      } catch (error) {
        if (!isTaken(error)) throw error;
        return takenMs;
      }
      // An approved one is signed at once.
      return 0;
    },
  };
}
