import { join } from "node:path";
import { getCACertificates } from "node:tls";
import { isDeepStrictEqual } from "node:util";
import { errorCode, errorText } from "@k8sd/lib/app-error.ts";
import { readEditedText } from "@k8sd/lib/read-file.ts";
import { issuerArgument } from "../../core/components/authentication.ts";
import type { NodeSpec, OidcSpec } from "../../core/components/component.ts";
import { probe } from "../../core/components/probe.ts";
import { listArgs } from "../../core/host/services/args-file.ts";
import { proxiedSchemes } from "../../core/host/services/proxy.ts";
import { expandArgument } from "../../core/host/services/read-args.ts";
import type { Notices } from "../../core/node/notices.ts";
import type { Controller } from "../../core/operations/controller.ts";
import { normalizeCaBundle } from "../../core/pki/ca-bundle.ts";

type Checked = Pick<NodeSpec, "oidc" | "paths" | "name">;

const lookMs = 10_000;

/** Notes in the status why OIDC does not work, which kube-apiserver only logs. A working provider is not asked again. */
export function checkOidc(spec: () => Checked, notices: Pick<Notices, "set">): Controller {
  let working: OidcSpec | undefined;
  return {
    name: "check-oidc",
    reconcile: async (signal) => {
      const node = spec();
      const isKnown = working !== undefined && isDeepStrictEqual(node.oidc, working);
      if (isKnown && (await findOverridingArgument(node)) === undefined) return lookMs;
      const message = await findOidcFault(node, signal);
      notices.set("OidcUsable", message === undefined ? undefined : { reason: "NoLogin", message, harmless: true });
      working = message === undefined ? node.oidc : undefined;
      return lookMs;
    },
  };
}

/** Explains why this node's kube-apiserver cannot use the OIDC keys. */
export async function findOidcFault(node: Checked, signal: AbortSignal): Promise<string | undefined> {
  const { oidc, paths, name } = node;
  if (oidc === undefined) return undefined;
  const theirs = await findOverridingArgument(node);
  if (theirs !== undefined) {
    return `The oidc keys have no effect on ${name}, because kube-apiserver has your own ${theirs}. Remove that argument.`;
  }
  // k8sd would take another way to the provider than kube-apiserver.
  if ((await proxiedSchemes(paths.args, "kube-apiserver")).includes("https")) return undefined;
  const fault = await askProvider(oidc, signal);
  return fault && `OIDC does not work on ${name}: ${fault} kube-apiserver keeps its previous provider meanwhile.`;
}

/** Names a user's argument beside which kube-apiserver does not get the provider. */
async function findOverridingArgument({ oidc, paths }: Checked): Promise<string | undefined> {
  const args = listArgs((await readEditedText(join(paths.args, "kube-apiserver"))) ?? "");
  return args.find(
    ({ key, value }) =>
      key.startsWith("--oidc-") ||
      (key === issuerArgument && value === oidc?.issuer) ||
      (key === "--authentication-config" && expandArgument(paths, value) !== paths.authenticationConfig),
  )?.key;
}

/** Reads the discovery document, as kube-apiserver does. @returns the fault and its remedy */
async function askProvider({ issuer, ca }: OidcSpec, signal: AbortSignal): Promise<string | undefined> {
  const url = `${issuer.replace(/\/$/, "")}/.well-known/openid-configuration`;
  try {
    const tls = { ca: normalizeCaBundle(ca) || getCACertificates("system").join("\n") };
    const { status, body } = await probe({ url, signal, tls });
    // kube-apiserver follows redirects.
    if (status >= 300 && status < 400) return undefined;
    const named = status === 200 ? issuerIn(body) : undefined;
    if (named === undefined) return `${url} responds with ${status} and no discovery document. Check oidc.issuer.`;
    if (named === issuer) return undefined;
    return `the provider's issuer is ${JSON.stringify(named.slice(0, 300))}. Set oidc.issuer to exactly that.`;
  } catch (error) {
    signal.throwIfAborted();
    const isUntrusted = /SELF_SIGNED|UNABLE_TO_(GET_ISSUER|VERIFY)/.test(String(errorCode(error)));
    const remedy = isUntrusted ? "Set oidc.ca to the provider's CA." : "Check oidc.issuer and the provider.";
    return `cannot read ${url}: ${errorText(error)}. ${remedy}`;
  }
}

function issuerIn(body: string): string | undefined {
  try {
    const { issuer } = JSON.parse(body) as { readonly issuer?: unknown };
    return typeof issuer === "string" ? issuer : undefined;
  } catch {
    return undefined;
  }
}
