import { z } from "zod";
import { certificateRequests, int64, text, textList, timestamp } from "./bounds.ts";
import { suppliedPem } from "./pem.ts";

const supplied = suppliedPem.optional();

export const refreshCertificatesPlanRequest = z.strictObject({ certificates: textList.optional() });
export type RefreshCertificatesPlanRequest = z.infer<typeof refreshCertificatesPlanRequest>;

export const refreshCertificatesPlanResponse = z.object({
  /** The seed for the run, despite its name in the contract. */
  seconds: z.bigint(),
  /** Null on control planes. */
  "certificate-signing-requests": z.array(z.string()).nullable(),
});
export type RefreshCertificatesPlanResponse = z.infer<typeof refreshCertificatesPlanResponse>;

export const refreshCertificatesRunRequest = z.strictObject({
  certificates: textList.optional(),
  seed: int64.prefault(0),
  "expiration-seconds": z.int().default(0),
  "extra-sans": textList.optional(),
  /** Names that were added with "extra-sans" and are not needed any more. */
  "removed-sans": textList.optional(),
});
export type RefreshCertificatesRunRequest = z.infer<typeof refreshCertificatesRunRequest>;

/** Here, `expiration-seconds` is a Unix timestamp. */
export const refreshCertificatesRunResponse = z.object({ "expiration-seconds": z.int() });
export type RefreshCertificatesRunResponse = z.infer<typeof refreshCertificatesRunResponse>;

export const certificateRequest = z.strictObject({
  /** As `certs-status` names it. */
  certificate: text,
});
export type CertificateRequest = z.infer<typeof certificateRequest>;

/** PKCS#10 in PEM. */
export const certificateRequestResponse = z.object({ request: z.string() });
export type CertificateRequestResponse = z.infer<typeof certificateRequestResponse>;

export const refreshCertificatesUpdateRequest = z.strictObject({
  "front-proxy-client-crt": supplied,
  "front-proxy-client-key": supplied,
  "apiserver-kubelet-client-crt": supplied,
  "apiserver-kubelet-client-key": supplied,
  "admin-client-crt": supplied,
  "admin-client-key": supplied,
  "kube-proxy-client-crt": supplied,
  "kube-proxy-client-key": supplied,
  "kube-scheduler-client-crt": supplied,
  "kube-scheduler-client-key": supplied,
  "kube-controller-manager-client-crt": supplied,
  "kube-controller-manager-client-key": supplied,
  "apiserver-crt": supplied,
  "apiserver-key": supplied,
  "kubelet-crt": supplied,
  "kubelet-key": supplied,
  "kubelet-client-crt": supplied,
  "kubelet-client-key": supplied,
});
export type RefreshCertificatesUpdateRequest = z.infer<typeof refreshCertificatesUpdateRequest>;

/** Sent by a worker. Its client certificate proves its key. */
export const renewMemberRequest = z.strictObject({
  requests: certificateRequests,
  /** Default: one year. */
  "expiration-seconds": z.int().optional(),
});
export type RenewMemberRequest = z.infer<typeof renewMemberRequest>;

export const renewMemberResponse = z.object({ pki: z.record(z.string(), z.string()) });
export type RenewMemberResponse = z.infer<typeof renewMemberResponse>;

/** Sent by a worker. Its client certificate proves its key. */
export const memberAuthoritiesRequest = z.strictObject({
  /** The last phase that the worker has completed, or "". */
  completed: z.string().max(64),
});
export type MemberAuthoritiesRequest = z.infer<typeof memberAuthoritiesRequest>;

export const memberAuthorities = z.object({
  /** ID of the present phase; absent in a cluster that never replaced its CAs. */
  phase: z.string().optional(),
  /** True until all nodes have completed the last phase. */
  changing: z.boolean(),
  /** The CA certificates that were replaced. */
  pki: z.record(z.string(), z.string()),
  /** SHA-256 of the certificate of k8sd's API that the worker pins from now on. */
  "api-fingerprint": z.string().optional(),
});
export type MemberAuthorities = z.infer<typeof memberAuthorities>;

export const rotateAuthoritiesRequest = z.strictObject({
  /** "begin" also continues after "pause". */
  action: z.enum(["begin", "pause", "finish", "revert"]).default("begin"),
  /** Only for "finish": also while Pods may use tokens of the old key, and workers the old CAs. */
  force: z.boolean().default(false),
});
export type RotateAuthoritiesRequest = z.infer<typeof rotateAuthoritiesRequest>;

export const authorityRotation = z.object({
  /**
   * "seal": a new key encrypts the cluster's secrets; "trust": nodes learn the new key and CAs; "sign": the new key signs tokens; "issue": the new CAs sign certificates; "revert":
   * the old ones sign again; "done": the old ones end; "none": nothing is being replaced.
   */
  phase: z.enum(["none", "seal", "trust", "sign", "issue", "revert", "done"]),
  /** Nodes complete the phase, and the next one does not begin. */
  paused: z.literal(true).optional(),
  /** Names of the nodes that have not completed the phase. */
  "waiting-for": z.array(z.string()),
  /** When the old key and CAs can end. Present when all nodes use the new ones. */
  "finish-from": timestamp.optional(),
  /** CAs that k8sd did not create, so it does not replace them. */
  external: z.array(z.string()),
  /** The last replacement kept the key of k8sd's API, because these nodes had an earlier release. */
  "api-key-kept-for": z.array(z.string()).optional(),
});
export type AuthorityRotation = z.infer<typeof authorityRotation>;

export const certificateStatus = z.object({
  name: z.string(),
  /** Beyond the contract. */
  issued: timestamp.optional(),
  expires: timestamp,
  /** Common name of the issuer. */
  "certificate-authority": z.string(),
  "externally-managed": z.boolean(),
});
export type CertificateStatus = z.infer<typeof certificateStatus>;

export const certificateAuthorityStatus = z.object({
  name: z.string(),
  /** Beyond the contract. */
  issued: timestamp.optional(),
  expires: timestamp,
  "externally-managed": z.boolean(),
});
export type CertificateAuthorityStatus = z.infer<typeof certificateAuthorityStatus>;

export const certificatesStatusResponse = z.object({
  certificates: z.array(certificateStatus),
  "certificate-authorities": z.array(certificateAuthorityStatus),
  /** Beyond the contract, on control planes. */
  "datastore-certificates": z.array(certificateStatus).optional(),
});
export type CertificatesStatusResponse = z.infer<typeof certificatesStatusResponse>;

export const certificatesExpiryResponse = z.object({ "expiry-date": timestamp });
export type CertificatesExpiryResponse = z.infer<typeof certificatesExpiryResponse>;

export const approveCertificatesRequest = z.strictObject({ seed: int64.prefault(0) });
export type ApproveCertificatesRequest = z.infer<typeof approveCertificatesRequest>;

export const kubeconfigRequest = z.strictObject({ server: text.default("") });
export type KubeconfigRequest = z.infer<typeof kubeconfigRequest>;

export const kubeconfigResponse = z.object({ kubeconfig: z.string() });
export type KubeconfigResponse = z.infer<typeof kubeconfigResponse>;

/** The CertificateSigningRequests in Kubernetes. */
export const listSigningRequestsResponse = z.object({
  requests: z.array(
    z.object({
      name: z.string(),
      signer: z.string(),
      username: z.string(),
      state: z.enum(["pending", "approved", "signed", "refused"]),
      /** Why it was refused. */
      reason: z.string().optional(),
    }),
  ),
});
export type SigningRequest = z.infer<typeof listSigningRequestsResponse>["requests"][number];
