import { expect, test } from "vitest";
import { selfSign } from "../../../../src/core/pki/certificate.ts";
import { readFacts } from "../../../../src/core/pki/certificate-facts.ts";
import { generateKey } from "../../../../src/core/pki/keys.ts";
import { lifetimeOf, renewalTime } from "../../../../src/core/pki/lifetimes.ts";
import { noNames } from "../../../../src/core/pki/name-encoding.ts";

const minute = 60_000;
const now = new Date("2026-12-01T00:00:00Z");

test.each([2, 10, 45, 60, 90, 525_600])("a certificate for %i minutes is renewed after half of them", (minutes) => {
  const template = { subject: { commonName: "x" }, names: noNames, usages: ["client"], now } as const;
  const facts = readFacts(selfSign({ ...template, lifetimeMs: minutes * minute }, generateKey()), "crt");
  expect(lifetimeOf(facts)).toBe(minutes * minute);
  expect(renewalTime(facts).getTime()).toBe(now.getTime() + (minutes * minute) / 2);
});

test.each([10, 60, 525_600])(
  "one of an earlier version, which started five minutes before, is renewed in time",
  (minutes) => {
    const notAfter = new Date(now.getTime() + minutes * minute);
    const time = renewalTime({ notBefore: new Date(now.getTime() - 5 * minute), notAfter });
    expect(time.getTime()).toBeGreaterThan(now.getTime());
    expect(time.getTime()).toBeLessThan(notAfter.getTime());
  },
);
