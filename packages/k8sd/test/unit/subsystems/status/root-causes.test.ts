import { describe, expect, test } from "vitest";
import { type Finding, rootCausesFirst } from "../../../../src/subsystems/status/root-causes.ts";

const unmet = (name: string, more: Partial<Finding> = {}): Finding => ({
  name,
  ok: false,
  reason: "Failed",
  message: "",
  "observed-at": "2026-01-01T00:00:00Z",
  ...more,
});

const causesOf = (...findings: Finding[]) => rootCausesFirst(findings).map((each) => [each.name, each["caused-by"]]);

describe("rootCausesFirst", () => {
  test("puts a root cause first and marks only its symptoms", () => {
    expect(
      causesOf(
        unmet("APIServerReady"),
        unmet("NodeReady", { ok: true }),
        unmet("CertificatesRenewed"),
        unmet("DataPresent", { rootCause: true }),
      ),
    ).toEqual([
      ["DataPresent", undefined],
      ["APIServerReady", "DataPresent"],
      ["NodeReady", undefined],
      ["CertificatesRenewed", undefined],
    ]);
  });

  const services = (...parts: string[]) => unmet("ServicesRunning", { parts });

  test.each([
    ["ServicesRunning", [services("etcd", "kube-apiserver"), unmet("DatastoreAnswers"), unmet("PodNetworkReady")]],
    ["DatastoreAnswers", [services("kube-scheduler"), unmet("DatastoreAnswers"), unmet("LeasesRenewed")]],
    [
      "AddressPresent",
      [unmet("PodNetworkReady"), unmet("NameServersAnswer", { harmless: true }), unmet("AddressPresent")],
    ],
    [
      "ServicesRunning",
      [unmet("APIServerReady", { parts: ["default-service-account"] }), services("kube-controller-manager")],
    ],
  ])("traces observed conditions back to %s", (cause, findings) => {
    const symptoms = findings.filter(({ name }) => name !== cause).map(({ name }) => [name, cause]);
    expect(causesOf(...findings)).toEqual([[cause, undefined], ...symptoms]);
  });

  test("shows faults that do not depend on each other", () => {
    expect(causesOf(services("containerd", "kube-scheduler"), unmet("DatastoreAnswers"))).toEqual([
      ["ServicesRunning", undefined],
      ["DatastoreAnswers", undefined],
    ]);
  });

  test("hides nothing behind a note", () => {
    expect(causesOf(unmet("NodeReady"), unmet("Minor", { rootCause: true, harmless: true }))).toEqual([
      ["NodeReady", undefined],
      ["Minor", undefined],
    ]);
  });
});
