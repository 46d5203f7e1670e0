import { createHash } from "node:crypto";
import { AppError } from "@k8sd/lib/app-error.ts";
import type { KubeClient } from "../../../core/kube/kube-client.ts";
import { configMaps, secrets } from "../../../core/kube/resources.ts";
import { readPrivateKey, spkiOf } from "../../../core/pki/keys.ts";
import type { SuppliedPki } from "../../../core/pki/supplied.ts";

/** Where API servers publish the CAs of clients. They add theirs and never remove others that are still valid. */
const published = { namespace: "kube-system", name: "extension-apiserver-authentication" };

/** kube-controller-manager signs a new token for a Secret without one. @returns Secrets that cannot be changed */
export async function renewStoredTokens(
  key: string,
  kube: KubeClient,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const refused: string[] = [];
  const id = createHash("sha256")
    .update(spkiOf(readPrivateKey(key, "service-account-key")))
    .digest("base64url");
  const { items } = await kube.list(secrets, { fieldSelector: "type=kubernetes.io/service-account-token", signal });
  for (const { metadata: { namespace = "", name = "" } = {}, data = {} } of items) {
    const token = Buffer.from(data.token ?? "", "base64").toString("utf8");
    if (token === "" || keyIdOf(token) === id) continue;
    try {
      await kube.patch(secrets, { namespace, name }, { data: { token: null } }, { signal });
    } catch (error) {
      // It is immutable, deleted meanwhile, or an admission webhook refuses the change. The others need their tokens.
      if (!(error instanceof AppError) || error.retryable) throw error;
      refused.push(`${namespace}/${name}`);
    }
  }
  return refused;
}

function keyIdOf(token: string): unknown {
  const [header = ""] = token.split(".");
  try {
    const parsed: unknown = JSON.parse(Buffer.from(header, "base64url").toString("utf8"));
    return typeof parsed === "object" && parsed !== null ? Reflect.get(parsed, "kid") : undefined;
  } catch {
    return undefined;
  }
}

/** Makes metrics servers and the like refuse clients of a former CA. */
export async function publishAuthorities(present: SuppliedPki, kube: KubeClient, signal: AbortSignal): Promise<void> {
  const data = {
    ...(present["client-ca-crt"] ? { "client-ca-file": present["client-ca-crt"] } : {}),
    ...(present["front-proxy-ca-crt"] ? { "requestheader-client-ca-file": present["front-proxy-ca-crt"] } : {}),
  };
  if (Object.keys(data).length > 0) await kube.patch(configMaps, published, { data }, { signal });
}
