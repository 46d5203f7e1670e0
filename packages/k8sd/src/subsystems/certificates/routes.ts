import { answers, type Endpoint } from "../../core/http/endpoint.ts";
import { always } from "../../core/http/errors.ts";
import type { CertificatesApi } from "./api.ts";
import { firstExpiry } from "./status.ts";

const unread = { failure: always(500, "") };
const unverified = { failure: always(500, "failed to verify certificates: ") };

export function certificateRoutes({ certificates, authorities, sealKey }: CertificatesApi): readonly Endpoint[] {
  return [
    answers("certificatesStatus", () => certificates.status(), unread),
    answers("refreshCertificatesPlan", async (_context, request) => certificates.plan(request)),
    answers("refreshCertificatesRun", (options, request) => certificates.run(request, options)),
    answers(
      "refreshCertificatesUpdate",
      async (options, request) => {
        await certificates.update(request, options);
        return {};
      },
      unverified,
    ),
    answers("renewMember", ({ caller }, request) => certificates.signForWorker(request, caller)),
    answers("certificateRequest", (_context, request) => certificates.request(request)),
    answers("memberAuthorities", ({ caller, signal }, request) => authorities.forWorker(request, caller, signal)),
    answers("listSigningRequests", async ({ signal }) => ({ requests: await certificates.signingRequests(signal) })),
    answers("authorityRotation", ({ signal }) => authorities.state(signal)),
    answers("rotateAuthorities", (options, request) => authorities.rotate(request, options)),

    answers("rotateSealKey", ({ caller, signal }) => sealKey.rotate(caller, signal)),
    answers("sealKeys", ({ caller }) => sealKey.keysFor(caller)),
    answers(
      "capiCertificatesExpiry",
      async () => ({ "expiry-date": firstExpiry(await certificates.status()) }),
      unread,
    ),
    answers("capiRefreshCertificatesPlan", async (_context, request) => certificates.plan(request)),
    answers("capiRefreshCertificatesRun", (options, request) => certificates.run(request, options)),
    answers(
      "capiApproveCertificates",
      async ({ signal }, { seed }) => {
        await certificates.approve(seed, signal);
        return {};
      },
      { failure: always(500, "failed to approve worker node CSR: ") },
    ),
  ];
}
