import { answers } from "../../core/http/endpoint.ts";
import { always } from "../../core/http/errors.ts";
import { firstExpiry } from "./status.ts";

const unread = { failure: always(500, "") };
const unverified = { failure: always(500, "failed to verify certificates: ") };

export const certificates = [
  answers("certificatesStatus", ({ domain }) => domain.certificates.status(), unread),
  answers("refreshCertificatesPlan", async ({ domain }, request) => domain.certificates.plan(request)),
  answers("refreshCertificatesRun", ({ domain, ...options }, request) => domain.certificates.run(request, options)),
  answers(
    "refreshCertificatesUpdate",
    async ({ domain, ...options }, request) => {
      await domain.certificates.update(request, options);
      return {};
    },
    unverified,
  ),
  answers("renewMember", ({ domain, caller }, request) => domain.certificates.signForWorker(request, caller)),
  answers("certificateRequest", ({ domain }, request) => domain.certificates.request(request)),
  answers("memberAuthorities", ({ domain, caller, signal }, request) =>
    domain.authorities.forWorker(request, caller, signal),
  ),
  answers("authorityRotation", ({ domain, signal }) => domain.authorities.state(signal)),
  answers("rotateAuthorities", ({ domain, ...options }, request) => domain.authorities.rotate(request, options)),

  answers(
    "capiCertificatesExpiry",
    async ({ domain }) => ({ "expiry-date": firstExpiry(await domain.certificates.status()) }),
    unread,
  ),
  answers("capiRefreshCertificatesPlan", async ({ domain }, request) => domain.certificates.plan(request)),
  answers("capiRefreshCertificatesRun", ({ domain, ...options }, request) => domain.certificates.run(request, options)),
  answers(
    "capiApproveCertificates",
    async ({ domain, signal }, { seed }) => {
      await domain.certificates.approve(seed, signal);
      return {};
    },
    { failure: always(500, "failed to approve worker node CSR: ") },
  ),
];
