import { featureImages } from "@k8sd/k8sd/core/components/feature-images.ts";
import { type ImageDigests, imageDigestsFile } from "@k8sd/k8sd/core/components/image-digests.ts";
import { errorText } from "@k8sd/lib/app-error.ts";
import type { Entry } from "./stage-files.ts";

/** Only lists of all architectures, so that a cluster can mix them. */
const accept = "application/vnd.oci.image.index.v1+json, application/vnd.docker.distribution.manifest.list.v2+json";
const answerMs = 20_000;

const publicUrl = (registry: string): string =>
  `https://${registry === "docker.io" ? "registry-1.docker.io" : registry}`;

/**
 * Asks the registries for the digests of the features' images.
 * @returns the file of a package with them; none when a registry does not tell, and then nodes pull by tag
 */
export async function pinImages(report: (line: string) => void, urlOf = publicUrl): Promise<readonly Entry[]> {
  try {
    const pairs = Object.values(featureImages).map(async (image) => [image, await findDigest(image, urlOf)] as const);
    const digests: ImageDigests = Object.fromEntries(await Promise.all(pairs));
    return [{ to: `manifests/${imageDigestsFile}`, content: `${JSON.stringify(digests, undefined, 2)}\n` }];
  } catch (error) {
    report(`The package names images by tag: ${errorText(error)}`);
    return [];
  }
}

async function findDigest(image: string, urlOf: (registry: string) => string): Promise<string> {
  const [, registry = "", repository, tag] = /^([^/]+)\/(.+):(.+)$/.exec(image) ?? [];
  const signal = AbortSignal.timeout(answerMs);
  const url = `${urlOf(registry)}/v2/${repository}/manifests/${tag}`;
  const ask = (headers = {}) => fetch(url, { method: "HEAD", headers: { accept, ...headers }, signal });
  try {
    let answer = await ask();
    if (answer.status === 401) answer = await ask({ authorization: `Bearer ${await anonymousToken(answer, signal)}` });
    if (!answer.ok) throw new Error(`the registry answered ${answer.status}`);
    const digest = answer.headers.get("docker-content-digest") ?? "";
    const isIndex = accept.split(", ").includes(answer.headers.get("content-type") ?? "");
    if (isIndex && /^sha256:[0-9a-f]{64}$/.test(digest)) return digest;
    throw new Error("the registry has no index of its architectures");
  } catch (error) {
    const reason = errorText(error instanceof Error ? (error.cause ?? error) : error);
    throw new Error(`cannot get the digest of ${image}: ${reason}`);
  }
}

/** Registries want a token also for public images. */
async function anonymousToken({ headers }: Response, signal: AbortSignal): Promise<string> {
  const challenge = (headers.get("www-authenticate") ?? "").matchAll(/(\w+)="([^"]*)"/g);
  const { realm, ...query } = Object.fromEntries([...challenge].map(([, key = "", value = ""]) => [key, value]));
  if (realm === undefined) throw new Error("the registry wants a password");
  const answer = await fetch(`${realm}?${new URLSearchParams(query)}`, { signal });
  if (!answer.ok) throw new Error(`the registry answered ${answer.status} to the request for a token`);
  const { token, access_token: other } = (await answer.json()) as { token?: string; access_token?: string };
  return token ?? other ?? "";
}
