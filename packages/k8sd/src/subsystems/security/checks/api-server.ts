import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { auditPolicy } from "../../../core/components/audit-log.ts";
import { type Checks, type Evaluate, withWarning } from "../check.ts";
import { argumentFile, below, type Files, modeAtMost, ownedByRoot } from "../file-rules.ts";
import { quoted } from "../fix-commands.ts";
import { flags, is, isNotZero, isSet, isUnset, lists, omits, type Rule, strongCiphers } from "../flag-rules.ts";
import { fieldAt, flagOf, itemsAt, listOf, readYaml } from "../read-settings.ts";

const enabled = "--enable-admission-plugins";
const disabled = "--disable-admission-plugins";

const cniFiles: Files = async ({ spec }) =>
  (await below(spec.paths.cniConf)).filter((path) => /\.(conf|conflist|json)$/.test(path));
const adminKubeconfig: Files = ({ spec }) => [spec.paths.kubeconfig.admin];
const pkiTree: Files = async ({ spec }) => [spec.paths.pki, ...(await below(spec.paths.pki))];
const certificates: Files = ({ spec }) => below(spec.paths.pki, ".crt");
const keys: Files = ({ spec }) => below(spec.paths.pki, ".key");

/** Without any setting, kube-apiserver allows everything. */
function authorizers(holds: (modes: readonly string[]) => boolean): Evaluate {
  const flag = "--authorization-mode";
  return flags({
    flag,
    value: "Node,RBAC",
    holds: (settings) => listOf(settings, flag).length > 0 && holds(listOf(settings, flag)),
  });
}

const enables = (plugin: string, more: Partial<Rule> = {}): readonly Rule[] => [
  { ...lists(enabled, plugin), ...more },
  omits(disabled, plugin),
];

/** kube-apiserver does not start with this plugin and without its limits. */
const eventRateLimit: Evaluate = async (subject) => {
  const flag = "--admission-control-config-file";
  const own = flagOf(subject.settings, flag);
  const value = join(subject.spec.paths.configurations, "event-rate-limit.yaml");
  const outcome = await flags(...enables("EventRateLimit"), { ...isSet(flag), value })(subject);
  if (own === undefined || own === value || outcome.fix === undefined) return outcome;
  return { ...outcome, fix: [`sudoedit ${quoted(own)}   # add the plugin of ${value}`, ...outcome.fix] };
};

/** Zero means no limit, and kube-apiserver's defaults keep more than the benchmark asks for. */
function keepsLogs(flag: string, least: number): Evaluate {
  const holds: Rule["holds"] = (settings) => {
    const value = Number(flagOf(settings, flag) ?? 0);
    return value === 0 || value >= least;
  };
  const rule: Rule = { flag, value: String(least), key: "profile", holds };
  return (subject) => (hasAuditLog.holds(subject.settings) ? flags(rule) : flags(hasAuditLog))(subject);
}

const hasAuditLog: Rule = { ...isSet("--audit-log-path"), key: "audit-log" };
const hasAuditPolicy: Rule = { ...isSet("--audit-policy-file"), key: "audit-log" };

const policyCoverage: Evaluate = async (subject) => {
  const file = flagOf(subject.settings, hasAuditPolicy.flag);
  if (file === undefined) return flags(hasAuditPolicy)(subject);
  return isDeepStrictEqual(await readYaml(file), auditPolicy)
    ? { status: "pass", detail: "k8sd's policy records them without their content" }
    : { status: "manual", detail: `review ${file}` };
};

/** k8sd has no flags to restore for an external etcd that was given without certificates. */
function towardsDatastore(...names: readonly string[]): Evaluate {
  return async (subject) => {
    const outcome = await flags(...names.map(isSet))(subject);
    if (outcome.status === "pass" || subject.spec.datastore.engine !== "external") return outcome;
    return { ...outcome, fix: ["sudo k8s datastore migrate --to etcd   # or give k8sd certificates for your etcd"] };
  };
}

/** Judges the provider that writes Secrets. */
function encryption(accepts: (provider: string) => boolean): Evaluate {
  return async ({ settings, spec }) => {
    const fix = ["sudo k8s secrets enable"];
    const file = flagOf(settings, "--encryption-provider-config");
    if (file === undefined) return { status: "fail", detail: "--encryption-provider-config is not set", fix };
    const entry = itemsAt(await readYaml(file), "resources").find((each) =>
      itemsAt(each, "resources").some((name) => name === "secrets" || name === "*." || name === "*.*"),
    );
    const [provider = "identity"] = Object.keys(Object(fieldAt(entry, "providers.0")));
    const detail = `the first provider for Secrets in ${file} is ${provider}`;
    if (accepts(provider)) return { status: "pass", detail };
    const isOurs =
      !spec.extraArgs["kube-apiserver"]?.["--encryption-provider-config"] && file.startsWith(spec.paths.state);
    return { status: "fail", detail, fix: isOurs ? fix : [`sudoedit ${quoted(file)}   # put secretbox or kms first`] };
  };
}

const manual =
  (detail: string): Evaluate =>
  () => ({ status: "manual", detail });

export const apiServerChecks: Checks = {
  "kube-apiserver": [
    ["1.1.1", "scored", "kube-apiserver's argument file is private", modeAtMost(0o600, argumentFile)],
    ["1.1.2", "scored", "kube-apiserver's argument file belongs to root", ownedByRoot(argumentFile)],
    ["1.1.9", "advice", "CNI configurations are private", modeAtMost(0o600, cniFiles)],
    ["1.1.10", "advice", "CNI configurations belong to root", ownedByRoot(cniFiles)],
    ["1.1.13", "scored", "The administrator's kubeconfig is private", modeAtMost(0o600, adminKubeconfig)],
    ["1.1.14", "scored", "The administrator's kubeconfig belongs to root", ownedByRoot(adminKubeconfig)],
    ["1.1.19", "scored", "The PKI directory belongs to root", ownedByRoot(pkiTree)],
    ["1.1.20", "advice", "Only their owner can change certificates", modeAtMost(0o644, certificates)],
    ["1.1.21", "advice", "Keys are private", modeAtMost(0o600, keys)],

    ["1.2.1", "advice", "The API rejects anonymous requests", flags(is("--anonymous-auth", false, true))],
    ["1.2.2", "scored", "The API has no file of static tokens", flags(isUnset("--token-auth-file"))],
    [
      "1.2.3",
      "advice",
      "Services cannot claim external IPs",
      flags(...enables("DenyServiceExternalIPs", { key: "deny-external-ips" })),
    ],
    [
      "1.2.4",
      "scored",
      "kube-apiserver has a client certificate for kubelets",
      flags(isSet("--kubelet-client-certificate"), isSet("--kubelet-client-key")),
    ],
    ["1.2.5", "scored", "kube-apiserver verifies kubelets", flags(isSet("--kubelet-certificate-authority"))],
    ["1.2.6", "scored", "The API authorizes requests", authorizers((modes) => !modes.includes("AlwaysAllow"))],
    ["1.2.7", "scored", "The Node authorizer is on", authorizers((modes) => modes.includes("Node"))],
    ["1.2.8", "scored", "RBAC is on", authorizers((modes) => modes.includes("RBAC"))],
    ["1.2.9", "advice", "Events have a rate limit", eventRateLimit],
    ["1.2.10", "scored", "The plugin AlwaysAdmit is off", flags(omits(enabled, "AlwaysAdmit"))],
    [
      "1.2.11",
      "advice",
      "Each Pod pulls its images with its own credentials",
      withWarning("With AlwaysPullImages, Pods cannot use imported images", flags(...enables("AlwaysPullImages"))),
    ],
    ["1.2.12", "scored", "The plugin ServiceAccount is on", flags(omits(disabled, "ServiceAccount"))],
    ["1.2.13", "scored", "The plugin NamespaceLifecycle is on", flags(omits(disabled, "NamespaceLifecycle"))],
    ["1.2.14", "scored", "The plugin NodeRestriction is on", flags(...enables("NodeRestriction"))],
    ["1.2.15", "scored", "kube-apiserver serves no profiles", flags(is("--profiling", false, true))],
    ["1.2.16", "scored", "kube-apiserver writes an audit log", flags(hasAuditLog, hasAuditPolicy)],
    ["1.2.17", "scored", "Audit logs are kept for 30 days", keepsLogs("--audit-log-maxage", 30)],
    ["1.2.18", "scored", "Ten old audit logs are kept", keepsLogs("--audit-log-maxbackup", 10)],
    ["1.2.19", "scored", "An audit log can grow to 100 MB", keepsLogs("--audit-log-maxsize", 100)],
    ["1.2.20", "advice", "Requests have a timeout", flags(isNotZero("--request-timeout", "300s"))],
    ["1.2.21", "scored", "Deleted tokens are rejected", flags(is("--service-account-lookup", true, true))],
    ["1.2.22", "scored", "Service account tokens have their own key", flags(isSet("--service-account-key-file"))],
    [
      "1.2.23",
      "scored",
      "kube-apiserver has a client certificate for the datastore",
      towardsDatastore("--etcd-certfile", "--etcd-keyfile"),
    ],
    ["1.2.24", "scored", "The API has a certificate", flags(isSet("--tls-cert-file"), isSet("--tls-private-key-file"))],
    ["1.2.25", "scored", "The API verifies client certificates", flags(isSet("--client-ca-file"))],
    ["1.2.26", "scored", "kube-apiserver verifies the datastore", towardsDatastore("--etcd-cafile")],
    ["1.2.27", "advice", "Secrets are encrypted at rest", encryption((provider) => provider !== "identity")],
    [
      "1.2.28",
      "advice",
      "Secrets are encrypted with aescbc, kms or secretbox",
      encryption((provider) => ["aescbc", "kms", "secretbox"].includes(provider)),
    ],
    ["1.2.29", "advice", "The API uses only strong cipher suites", flags(strongCiphers)],
    [
      "1.2.30",
      "scored",
      "Tokens of Pods expire at their stated time",
      flags({ ...is("--service-account-extend-token-expiration", false, true), key: "profile" }),
    ],

    [
      "3.1.1",
      "advice",
      "People do not log in with client certificates",
      manual("admin.conf has one. Keep it for emergencies, and give people OIDC or kubeconfigs of their own"),
    ],
    [
      "3.1.2",
      "advice",
      "People do not log in with tokens of service accounts",
      manual("the audit log shows the addresses from which service accounts change the cluster"),
    ],
    [
      "3.1.3",
      "advice",
      "People do not log in with bootstrap tokens",
      flags(is("--enable-bootstrap-token-auth", false, false)),
    ],
    ["3.2.1", "advice", "kube-apiserver has an audit policy", flags(hasAuditPolicy)],
    ["3.2.2", "advice", "The audit policy covers Secrets, workloads and access to Pods", policyCoverage],
  ],
};
