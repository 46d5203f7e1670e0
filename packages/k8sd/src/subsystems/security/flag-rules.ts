import { splitHostPort } from "@k8sd/lib/address.ts";
import { isLoopback } from "@k8sd/lib/ip.ts";
import { cipherSuites } from "../../core/components/certificates.ts";
import type { Evaluate } from "./check.ts";
import { type FlagChange, fixFlags } from "./fix-commands.ts";
import { flagOf, listOf, type Settings } from "./read-settings.ts";

/** What one setting has to be, and the change that makes it so. */
export interface Rule extends FlagChange {
  holds(settings: Settings): boolean;
}

/** Passes when all rules hold. */
export function flags(...rules: readonly Rule[]): Evaluate {
  return (subject) => {
    const broken = rules.filter((rule) => !rule.holds(subject.settings));
    const describe = (some: readonly Rule[]): string => some.map((rule) => shown(subject.settings, rule)).join(", ");
    if (broken.length === 0) return { status: "pass", detail: describe(rules) };
    return { status: "fail", detail: describe(broken), fix: fixFlags(subject, broken) };
  };
}

function shown(settings: Settings, { flag, edit }: Rule): string {
  const value = edit === undefined ? flagOf(settings, flag) : listOf(settings, flag).join(",");
  return value ? `${flag} is ${value}` : `${flag} is not set`;
}

/** @param usual the component's own default */
export function is(flag: string, wanted: boolean, usual: boolean): Rule {
  const holds = (settings: Settings): boolean => /^(1|t|true)$/i.test(flagOf(settings, flag) ?? `${usual}`) === wanted;
  return { flag, value: String(wanted), holds };
}

export function isSet(flag: string): Rule {
  return { flag, holds: (settings) => flagOf(settings, flag) !== undefined };
}

export function isUnset(flag: string): Rule {
  return { flag, holds: (settings) => flagOf(settings, flag) === undefined };
}

export function lists(flag: string, item: string): Rule {
  return {
    flag,
    item: { name: item, sign: "+" },
    edit: (list) => [...list, item],
    holds: (settings) => listOf(settings, flag).includes(item),
  };
}

export function omits(flag: string, item: string): Rule {
  const edit = (list: readonly string[]): readonly string[] => list.filter((each) => each !== item);
  return { flag, item: { name: item, sign: "-" }, edit, holds: (settings) => !listOf(settings, flag).includes(item) };
}

/** For a number or a duration. */
export function isNotZero(flag: string, value: string): Rule {
  return { flag, value, holds: (settings) => /[1-9]/.test(flagOf(settings, flag) ?? value) };
}

/** @param usual the component's own default */
export function bindsLoopback(flag: string, usual: string): Rule {
  const holds = (settings: Settings): boolean => {
    const address = flagOf(settings, flag) ?? usual;
    return isLoopback(splitHostPort(address)?.host ?? address);
  };
  return { flag, holds };
}

const rotationGate = "RotateKubeletServerCertificate";
const isRotationGate = (gate: string): boolean => gate.startsWith(`${rotationGate}=`);

export const keepsRotationGate: Rule = {
  flag: "--feature-gates",
  edit: (gates) => [...gates.filter((gate) => !isRotationGate(gate)), `${rotationGate}=true`],
  holds: (settings) => !/=(0|f|false)$/i.test(listOf(settings, "--feature-gates").findLast(isRotationGate) ?? ""),
};

/** Suites of TLS 1.3, and those of TLS 1.2 with forward secrecy and authenticated encryption. */
const strongSuite = /^TLS_(ECDHE_(ECDSA|RSA)_WITH_)?(AES_\d+_GCM_SHA\d+|CHACHA20_POLY1305(_SHA256)?)$/;

export const strongCiphers: Rule = {
  flag: "--tls-cipher-suites",
  value: cipherSuites.join(","),
  holds(settings) {
    const suites = listOf(settings, "--tls-cipher-suites");
    return suites.length > 0 && suites.every((suite) => strongSuite.test(suite));
  },
};
