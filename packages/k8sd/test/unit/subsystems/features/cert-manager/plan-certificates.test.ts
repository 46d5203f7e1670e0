import { expect, test } from "vitest";
import { certificateNotes } from "../../../../../src/subsystems/features/cert-manager/notes.ts";
import { planCertificates } from "../../../../../src/subsystems/features/cert-manager/plan-certificates.ts";
import { site } from "../fixtures.ts";

const secured = (name: string, annotations = {}, hosts = [`${name}.test`]) =>
  site(name, annotations, { tls: [{ secretName: "tls", hosts }] });
const secret = (annotations = {}) => ({ metadata: { namespace: "default", name: "tls", annotations } });

test("Ingresses that name one Secret share a certificate", () => {
  expect(planCertificates([secured("b"), secured("a", {}, ["a.test", "*.a.test"])], [], [])).toMatchObject([
    { secretName: "tls", dnsNames: ["a.test", "b.test"], wildcards: ["*.a.test"] },
  ]);
});

test("a Secret that something else provides is never overwritten", () => {
  const theirs = { metadata: { namespace: "default", name: "own" }, spec: { secretName: "tls" } };
  expect(planCertificates([secured("a")], [secret()], [])).toEqual([]);
  expect(planCertificates([secured("a")], [], [theirs])).toEqual([]);
  expect(planCertificates([secured("a"), secured("b", { "cert-manager.io/issuer": "own" })], [], [])).toEqual([]);
  expect(planCertificates([secured("a")], [secret({ "cert-manager.io/issuer-name": "ck-acme" })], [])).toHaveLength(1);
});

test("a note has the reason of a challenge that fails", () => {
  const challenge = {
    metadata: { namespace: "default" },
    spec: { dnsName: "a.test" },
    status: { reason: "no such host" },
  };
  const wanted = planCertificates([secured("a")], [], []);
  expect(certificateNotes(wanted, [], [challenge])).toMatchObject([
    { message: expect.stringContaining("has no certificate for a.test: no such host") },
  ]);
  expect(certificateNotes(wanted, [], [])).toEqual([]);
});
