import { join } from "node:path";
import { isLoopback } from "@k8sd/lib/ip.ts";
import type { FileSpec } from "@k8sd/lib/write-file.ts";
import type { NodeSpec, Signing } from "../components/component.ts";
import { apiAddressesOf } from "../config/api-addresses.ts";
import { firstServiceAddress } from "../config/pod-ranges.ts";
import { renderCredentials, renderKubeconfig, serverUrl } from "../kube/kubeconfig.ts";
import { checkSupplied } from "../pki/check.ts";
import { type CompletedPki, completePki, type PkiOptions } from "../pki/create-missing-certificates.ts";
import type { NodeIdentity } from "../pki/node-identity.ts";
import { pemDecode } from "../pki/pem.ts";
import type { SuppliedPki } from "../pki/supplied.ts";
import type { LocalNode } from "./record.ts";

/** Completes the certificates of a node. The first node of a cluster also creates the CAs. */
export function completeNodePki(input: LocalNode, supplied: SuppliedPki, now: Date): CompletedPki {
  return completePki(supplied, nodeIdentityOf(input), optionsOf(input, now));
}

/** Throws the errors of `completeNodePki` without creating anything. */
export function checkNodePki(input: LocalNode, supplied: SuppliedPki, now: Date): void {
  checkSupplied(supplied, nodeIdentityOf(input), optionsOf(input, now));
}

export function nodeIdentityOf({ nodeId, spec, nodeConfig, config }: LocalNode): NodeIdentity {
  return {
    id: nodeId,
    nodeName: spec.name,
    hostName: spec.hostname,
    addresses: spec.addresses.filter((address) => !isLoopback(address)),
    publicAddress: spec.publicAddress,
    apiAddresses: apiAddressesOf(config),
    serviceIps: spec.network.serviceCidrs.map(firstServiceAddress),
    clusterDomain: spec.kubelet.clusterDomain,
    extraSans: [...nodeConfig.extraSans, ...(config.apiserver["extra-sans"] ?? [])].filter(
      (name) => !config.apiserver["removed-sans"]?.some((removed) => removed.toLowerCase() === name.toLowerCase()),
    ),
  };
}

function optionsOf({ spec, via }: LocalNode, now: Date): PkiOptions {
  return {
    role: spec.role,
    datastore: spec.datastore.engine === "external" ? "external" : "managed",
    createAuthorities: via === undefined,
    signingKeysOnDisk: true,
    paths: { pki: spec.paths.pki, state: spec.paths.state },
    now,
  };
}

/** The CA keys that a control plane has on its disk. */
export function signingOf(pki: SuppliedPki): Signing {
  return { ca: Boolean(pki["ca-key"]), clientCa: Boolean(pki["client-ca-key"]), ...separateSigner(pki) };
}

export function separateSigner(pki: SuppliedPki): Pick<Signing, "separate"> {
  const texts = [pki["ca-key"] && pki["ca-crt"], pki["client-ca-key"] && pki["client-ca-crt"]];
  return texts.some((pem) => pemDecode("CERTIFICATE", pem ?? "").length > 1) ? { separate: true } : {};
}

/**
 * Components connect to the API server on loopback. On a worker, that is a relay over the network, and certificates that earlier
 * releases gave to workers are valid for loopback addresses. So it requires a name that only API servers have.
 */
export function apiServerOf({ role, loopback, securePort }: NodeSpec): { server: string; serverName?: string } {
  return { server: serverUrl(loopback, securePort), ...(role === "worker" ? { serverName: "kubernetes" } : {}) };
}

/** The kubeconfigs of the node's components. */
export function kubeconfigFiles(spec: NodeSpec, pki: CompletedPki): readonly FileSpec[] {
  const { kubernetes } = spec.paths;
  return pki.kubeconfigs.flatMap(({ file, credentials, certificateAuthority, certificate, key }) => {
    const cluster = { ...apiServerOf(spec), certificateAuthority };
    const user = credentials === undefined ? { certificate, key } : { credentials };
    const config = { path: join(kubernetes, file), content: renderKubeconfig({ ...cluster, ...user }), mode: 0o600 };
    if (credentials === undefined) return [config];
    return [
      { path: join(kubernetes, credentials), content: renderCredentials({ certificate, key }), mode: 0o600 },
      config,
    ];
  });
}
