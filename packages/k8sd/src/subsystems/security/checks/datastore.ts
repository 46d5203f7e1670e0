import { readTextOrEmpty } from "@k8sd/lib/read-file.ts";
import { pkiFiles } from "../../../core/components/certificates.ts";
import type { Checks, Evaluate } from "../check.ts";
import { argumentFile, fileOf, modeAtMost, ownedByRoot } from "../file-rules.ts";
import { flags, is, isSet, type Rule } from "../flag-rules.ts";
import { flagOf } from "../read-settings.ts";

const data = fileOf("--data-dir");

const dataOwner: Evaluate = async (subject) => {
  const outcome = await ownedByRoot(data)(subject);
  const reason = `${subject.name} runs as root and has no account of its own; no other user can read its data`;
  return outcome.status === "pass" ? { status: "explained", detail: reason } : outcome;
};

function ofPeers(...rules: readonly Rule[]): Evaluate {
  return (subject) =>
    subject.name === "etcd" ? flags(...rules)(subject) : { status: "skipped", detail: `${subject.name} has no peers` };
}

/** Otherwise, any client certificate of Kubernetes opens the datastore. */
const separateCa: Evaluate = async (subject) => {
  const rule = isSet("--trusted-ca-file");
  const file = flagOf(subject.settings, rule.flag);
  if (file === undefined) return flags(rule)(subject);
  const { ca, clientCa, etcdCa } = pkiFiles(subject.spec.paths);
  const [trusted = [], ...others] = await Promise.all([file, ca.crt, clientCa.crt].map(certificatesIn));
  if (!others.flat().some((certificate) => trusted.includes(certificate))) return flags(rule)(subject);
  const detail = `${file} has a CA of Kubernetes`;
  // The bootstrap file gave it, and k8sd never replaces such a CA.
  if (file === etcdCa.crt)
    return { status: "fail", detail: `${detail}. Only a new cluster can get another etcd-ca-crt` };
  return { ...(await flags({ ...rule, holds: () => false })(subject)), detail };
};

async function certificatesIn(file: string): Promise<readonly string[]> {
  return (await readTextOrEmpty(file)).replace(/\s/g, "").match(/(?<=BEGINCERTIFICATE-----)[^-]+/g) ?? [];
}

export const datastoreChecks: Checks = {
  datastore: [
    ["1.1.7", "scored", "The datastore's argument file is private", modeAtMost(0o600, argumentFile)],
    ["1.1.8", "scored", "The datastore's argument file belongs to root", ownedByRoot(argumentFile)],
    ["1.1.11", "scored", "The datastore's directory is private", modeAtMost(0o700, data)],
    ["1.1.12", "scored", "The datastore's directory belongs to the user etcd", dataOwner],
    ["2.1", "scored", "The datastore has a certificate", flags(isSet("--cert-file"), isSet("--key-file"))],
    ["2.2", "scored", "The datastore verifies clients", flags(is("--client-cert-auth", true, false))],
    ["2.3", "scored", "The datastore uses no self-signed certificate", flags(is("--auto-tls", false, false))],
    ["2.4", "scored", "etcd has a certificate for peers", ofPeers(isSet("--peer-cert-file"), isSet("--peer-key-file"))],
    ["2.5", "scored", "etcd verifies peers", ofPeers(is("--peer-client-cert-auth", true, false))],
    ["2.6", "scored", "etcd uses no self-signed certificate for peers", ofPeers(is("--peer-auto-tls", false, false))],
    ["2.7", "advice", "The datastore has its own CA", separateCa],
  ],
};
