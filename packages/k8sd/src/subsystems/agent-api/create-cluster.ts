import type { BootstrapConfig } from "@k8sd/api-types";
import { AppError } from "@k8sd/lib/app-error.ts";
import { type Problem, problem, throwProblems } from "../../core/config/problems.ts";
import { localStorage } from "../features/local-storage/local-storage.ts";
import type { ClusterWish, ReadCluster, WishKey } from "./cluster-object.ts";
import { versionText } from "./upgrade-rule.ts";

/** Versions of this node's package. */
export interface InstalledVersions {
  readonly k8sd: string;
  /** Absent without the Kubernetes programs. */
  readonly kubernetes?: string;
}

export const ownNetwork = "k8sd";
/** For a network that the user installs. */
export const noNetwork = "none";
export const ownStorage = "local-path-storage";
/** The programs are those that kubeadm starts. */
export const clusterType = "kubeadm";

/** Finds everything in an object that this node cannot do. Nothing is ignored without a word. */
function problemsOf({ wish, fieldOf }: ReadCluster, installed: InstalledVersions): readonly Problem[] {
  const problems: Problem[] = [];
  const refuse = (key: WishKey, why: string, remedy: string): void => {
    problems.push(problem(fieldOf(key), `${fieldOf(key)}: ${why}`, remedy));
  };
  /** @param own the only value that this node has */
  const allowOnly = (key: WishKey, own: string | undefined, what: string): void => {
    const given = wish[key];
    if (given === undefined || own === undefined || versionText(String(given)) === versionText(own)) return;
    refuse(key, `this package has ${what} ${own}, not ${String(given)}`, `Write ${JSON.stringify(own)}.`);
  };
  const kubernetes = installed.kubernetes === undefined ? undefined : versionText(installed.kubernetes);
  if (wish.version === undefined) {
    refuse("version", "the version of Kubernetes is missing", `Write ${JSON.stringify(kubernetes ?? "v1.37.3")}.`);
  }
  allowOnly("version", kubernetes, "Kubernetes");
  if (wish.clusterType !== undefined && wish.clusterType !== clusterType) {
    refuse("clusterType", `${JSON.stringify(wish.clusterType)} cannot be installed`, `Write ${clusterType}.`);
  }
  if (wish.cniName !== undefined && wish.cniName !== ownNetwork && wish.cniName !== noNetwork) {
    const remedy = `Leave it out for the built-in network, or write ${noNetwork} and install yours in the new cluster.`;
    refuse("cniName", `${JSON.stringify(wish.cniName)} cannot be installed`, remedy);
  } else if (wish.cniName !== noNetwork) {
    allowOnly("cniVersion", installed.k8sd, "the network's version");
  }
  if (wish.cniManifestURL !== undefined) {
    refuse(
      "cniManifestURL",
      "manifests are not installed",
      `Write cniName ${noNetwork}, and apply it in the new cluster.`,
    );
  }
  if (wish.cilium !== undefined) refuse("cilium", "Cilium cannot be installed", "Leave it out.");
  if (wish.csiName !== undefined && wish.csiName !== ownStorage) {
    refuse("csiName", `${JSON.stringify(wish.csiName)} cannot be installed`, `Write ${ownStorage}, or leave it out.`);
  } else {
    allowOnly("csiVersion", localStorage.version, ownStorage);
  }
  if (wish.extraArgs !== undefined) refuse("extraArgs", "these are arguments of k3s", "Leave them out.");
  return [...problems, ...registryProblems(wish, fieldOf("clusterRuntime"))];
}

function registryProblems({ clusterRuntime = {} }: ClusterWish, field: string): readonly Problem[] {
  const { customiseClusterRuntime = false, clusterCri = {} } = clusterRuntime;
  if (!customiseClusterRuntime) return [];
  const at = (name: string, why: string, remedy: string) =>
    problem(`${field}.clusterCri.${name}`, `${field}.clusterCri.${name}: ${why}`, remedy);
  const { privateRegistryEndpoints = [], privateRegistryFQDN, registryAuth = {}, certFiles = [] } = clusterCri;
  return [
    ...(privateRegistryFQDN ? [] : [at("privateRegistryFQDN", "it is missing", "Write the registry's host name.")]),
    ...privateRegistryEndpoints
      .filter((url) => !/^https?:\/\//.test(url) || !URL.canParse(url))
      .map((url) => at("privateRegistryEndpoints", `${JSON.stringify(url)} is no URL`, "Write https://HOST.")),
    ...(registryAuth.isAuthRequired && !registryAuth.username
      ? [at("registryAuth.username", "it is missing", "Write it, or set isAuthRequired to false.")]
      : []),
    ...(certFiles.length > 3
      ? [at("certFiles", "it has more than three files", "Name the files of the CA, the certificate and its key.")]
      : []),
  ];
}

/** What a cluster has unless the object or the administrator says otherwise. */
const usual = {
  network: { enabled: true },
  dns: { enabled: true },
  // Whoever wants one installs it with the API of Kubernetes.
  "metrics-server": { enabled: false },
};

/**
 * Converts the object to the configuration of `k8s bootstrap`.
 * @param defaults what an administrator has set for clusters of this machine; the object's own values win
 * @throws AppError that names all problems
 */
export function bootstrapConfigOf(
  read: ReadCluster,
  installed: InstalledVersions,
  defaults: BootstrapConfig = {},
): BootstrapConfig {
  throwProblems(problemsOf(read, installed));
  const { podSubnet, svcSubnet, certSANs = [], cniName, csiName, clusterRuntime } = read.wish;
  const containerd = containerdConfigOf(clusterRuntime);
  const given = defaults["cluster-config"] ?? {};
  const names = [...new Set([...(defaults["extra-sans"] ?? []), ...certSANs])];
  const storage = { ...given["local-storage"], ...(csiName === undefined ? {} : { enabled: true }) };
  return {
    ...defaults,
    "cluster-config": {
      ...given,
      network: {
        ...usual.network,
        ...given.network,
        ...(cniName === undefined ? {} : { enabled: cniName !== noNetwork }),
      },
      dns: { ...usual.dns, ...given.dns },
      "metrics-server": { ...usual["metrics-server"], ...given["metrics-server"] },
      ...(Object.keys(storage).length === 0 ? {} : { "local-storage": storage }),
    },
    ...(podSubnet === undefined ? {} : { "pod-cidr": podSubnet }),
    ...(svcSubnet === undefined ? {} : { "service-cidr": svcSubnet }),
    ...(names.length === 0 ? {} : { "extra-sans": names }),
    ...(containerd === undefined ? {} : { "extra-node-containerd-config": containerd }),
  };
}

type ContainerdConfig = NonNullable<BootstrapConfig["extra-node-containerd-config"]>;

function containerdConfigOf(runtime: ClusterWish["clusterRuntime"]): ContainerdConfig | undefined {
  if (!runtime?.customiseClusterRuntime) return undefined;
  const {
    privateRegistryEndpoints: endpoint = [],
    privateRegistryFQDN: registry = "",
    skipTls = false,
    registryAuth: { isAuthRequired = false, username = "", password = "" } = {},
    certFiles: [ca, cert, key] = [],
  } = runtime.clusterCri ?? {};
  // Also given with a path: gcr.io/registry.
  const [host = ""] = registry.split("/");
  const tls = {
    ...(skipTls ? { insecure_skip_verify: true } : {}),
    ...(ca ? { ca_file: ca } : {}),
    ...(cert ? { cert_file: cert } : {}),
    ...(key ? { key_file: key } : {}),
  };
  const access = { tls, ...(isAuthRequired ? { auth: { username, password } } : {}) };
  const hosts = [host, ...endpoint.map((url) => new URL(url).host)];
  return {
    version: 2,
    plugins: {
      "io.containerd.grpc.v1.cri": {
        registry: {
          ...(endpoint.length === 0 ? {} : { mirrors: { [host]: { endpoint } } }),
          configs: Object.fromEntries(hosts.map((name) => [name, access])),
        },
      },
    },
  };
}

/** The fields of the object, by the keys of the bootstrap configuration. */
const fields: Readonly<Record<string, WishKey>> = {
  "pod-cidr": "podSubnet",
  "service-cidr": "svcSubnet",
  "extra-sans": "certSANs",
  "extra-node-containerd-config": "clusterRuntime",
};

/** Names the object's fields in an error of the bootstrap. */
export function inTermsOfObject(error: unknown, { wish, fieldOf }: ReadCluster): unknown {
  if (!(error instanceof AppError)) return error;
  // What the object does not set comes from the administrator's settings.
  const given = Object.entries(fields).filter(([, field]) => wish[field] !== undefined);
  const named = (text: string): string =>
    given.reduce((all, [key, field]) => all.replaceAll(key, fieldOf(field)), text);
  const { problems = [] } = error.details as { readonly problems?: readonly Problem[] };
  return new AppError(error.kind, named(error.message), {
    ...(error.field === undefined ? {} : { field: named(error.field) }),
    ...(error.remedy === undefined ? {} : { remedy: named(error.remedy) }),
    ...(problems.length === 0
      ? {}
      : {
          details: {
            problems: problems.map((each) => ({
              ...each,
              field: named(each.field),
              message: named(each.message),
              remedy: named(each.remedy),
            })),
          },
        }),
    retryable: error.retryable,
    cause: error.cause,
  });
}
