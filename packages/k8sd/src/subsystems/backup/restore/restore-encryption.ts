import type { RestorePlan } from "@k8sd/api-types";
import { exists, readTextOrEmpty } from "@k8sd/lib/read-file.ts";
import { removeFile } from "@k8sd/lib/write-file.ts";
import { parse } from "yaml";
import { z } from "zod";
import type { NodeSpec } from "../../../core/components/component.ts";
import { encryptionArgument } from "../../../core/components/encryption.ts";
import { kubeApiserver } from "../../../core/components/kube-apiserver.ts";
import { argumentsPrefix, splitArguments } from "../../../core/config/arguments.ts";
import type { ClusterConfig } from "../../../core/config/types.ts";
import { expandArgument, readArgs } from "../../../core/host/services/read-args.ts";
import type { ServiceFiles } from "../../../core/host/services/service-files.ts";
import type { LocalNode } from "../../../core/node/record.ts";
import { changeNode } from "../../../core/node/spec.ts";
import { encryptionConfig } from "../../../core/secrets/encryption-file.ts";
import { type EncryptionKeys, encryptionKeysRecord } from "../../../core/secrets/encryption-keys.ts";
import { createSeal } from "../../../core/secrets/seal.ts";
import { readSecretsStorage } from "../../secrets/api-server.ts";
import type { SavedCluster } from "./restore-facts.ts";

const annotation = `${argumentsPrefix}kube-apiserver`;
const plainText = "identity";
/** `k8s:enc:PROVIDER:VERSION:KEY:` */
const header = /^k8s:enc:([^:]+):[^:]+:([^:]*)/;
const headerBytes = 256;

/** Returns a function that adds what each Secret needs to be read to `needed`: `PROVIDER:KEY`, or `identity`. */
export function collectKeys(prefix: string, needed: Set<string>) {
  const wanted = Buffer.from(prefix, "utf8");
  return ({ key, value }: { readonly key: Uint8Array; readonly value: Uint8Array }): void => {
    if (!wanted.equals(key.subarray(0, wanted.length))) return;
    const found = header.exec(Buffer.from(value.subarray(0, headerBytes)).toString("utf8"));
    needed.add(found === null ? plainText : `${found[1]}:${found[2]}`);
  };
}

const named = z.object({ name: z.coerce.string() });
const provider = z.object({ name: z.string().optional(), keys: z.array(named).optional() });
const configuration = z.object({
  resources: z.array(
    z.object({ resources: z.array(z.string()), providers: z.array(z.record(z.string(), provider.nullable())) }),
  ),
});

/** What an EncryptionConfiguration reads of Secrets, named as in `collectKeys`. Undefined for any other text. */
function keysIn(text: string): readonly string[] | undefined {
  try {
    const { resources } = configuration.parse(parse(text, { logLevel: "error" }));
    const rules = resources.filter((rule) => rule.resources.some((name) => ["secrets", "*.", "*.*"].includes(name)));
    if (rules.length === 0) return [plainText];
    return rules
      .flatMap(({ providers }) => providers.flatMap((each) => Object.entries(each)))
      .flatMap(([kind, settings]) =>
        kind === plainText
          ? [kind]
          : (settings?.keys ?? [settings]).map((key) => `${kind}:${key?.name?.split(":")[0]}`),
      );
  } catch {
    return undefined;
  }
}

/** The file that k8sd writes from the snapshot's ledger. */
function savedFile({ content, secrets }: SavedCluster): string | undefined {
  const stored = content.values.get(encryptionKeysRecord);
  if (stored === undefined) return undefined;
  const opened = createSeal(Buffer.from(secrets.sealKey, "base64")).open(JSON.parse(stored), encryptionKeysRecord);
  return encryptionConfig(JSON.parse(opened) as EncryptionKeys);
}

/** The annotations of `config` with the encryption arguments of `source`. */
function withArgumentsOf(config: ClusterConfig, source: ClusterConfig): ClusterConfig["annotations"] {
  const select = ({ annotations }: ClusterConfig, encrypting: boolean) =>
    (splitArguments(annotations?.[annotation] ?? "") ?? [])
      .filter(({ name }) => name.startsWith(encryptionArgument) === encrypting)
      .map(({ text }) => text);
  const { [annotation]: _replaced, ...others } = config.annotations ?? {};
  const text = [...select(config, false), ...select(source, true)].join(" ");
  return text === "" ? others : { ...others, [annotation]: text };
}

/**
 * Returns the node with settings that let kube-apiserver read the snapshot's Secrets, because it does not get ready otherwise.
 * The rest of the snapshot's configuration is applied after the restore, where a bad setting is rolled back.
 * Without such settings, it returns a refusal, and the node with its own arguments for a forced restore.
 * @param needed from `collectKeys`
 */
export async function withEncryptionOf(
  saved: SavedCluster,
  needed: ReadonlySet<string>,
  node: LocalNode,
): Promise<{ readonly node: LocalNode; readonly refusal?: RestorePlan["refusal"] }> {
  if (!node.kubernetes) return { node };
  const { paths } = node.spec;
  const renderedFile = ({ spec }: LocalNode) =>
    expandArgument(paths, kubeApiserver.render(spec).service.args[encryptionArgument]);
  const presentFile = (await readArgs(paths, "kube-apiserver")).get(encryptionArgument);
  const isEdited = presentFile !== renderedFile(node);

  async function findProblem(file: string | undefined): Promise<string | undefined> {
    const isOurs = file === paths.encryptionConfig;
    const text = file && (isOurs ? savedFile(saved) : await readTextOrEmpty(file));
    const keys = !file || text === undefined ? [plainText] : keysIn(text);
    if (keys === undefined) return `its Secrets need ${file}, which is missing on this node or is not valid`;
    const lacking = [...needed].filter((key) => !keys.includes(key)).join(", ");
    if (lacking === "") return undefined;
    const source = file ? `${file} lacks` : `kube-apiserver has no ${encryptionArgument} with`;
    return `${source} the providers and keys of its Secrets (${lacking})`;
  }

  const staysOn = node.spec.encryptsSecrets === true && (await exists(paths.encryptionConfig));
  const encrypts = staysOn || saved.config.apiserver["encrypt-secrets"] === true;
  const { "encrypt-secrets": _replaced, ...others } = node.config.apiserver;
  const apiserver = { ...others, ...(encrypts && { "encrypt-secrets": true }) };
  const withSettingsOf = (source: ClusterConfig) =>
    changeNode(node, { config: { ...node.config, apiserver, annotations: withArgumentsOf(node.config, source) } });
  const problems: string[] = [];
  // The snapshot may have arguments with which kube-apiserver never ran, or name a file that has moved since.
  for (const source of [saved.config, node.config]) {
    const after = withSettingsOf(source);
    const problem = await findProblem(isEdited ? presentFile : renderedFile(after));
    if (problem === undefined) return { node: after };
    problems.push(problem);
  }
  const refusal = {
    message: `cannot restore the snapshot: ${problems[0]}`,
    remedy: `Give this node an EncryptionConfiguration with the keys from the time of the snapshot, at the path in ${encryptionArgument}. Then restore again. If kube-apiserver has these keys already, use --force.`,
    forceable: true,
  };
  return { node: withSettingsOf(node.config), refusal };
}

/** Writes kube-apiserver's arguments for the restored data, before it starts. */
export async function applyEncryption(spec: NodeSpec, files: Pick<ServiceFiles, "apply">): Promise<void> {
  await files.apply(kubeApiserver.render(spec).service, "keep");
  // No restored Secret has these keys, and k8sd would begin a rotation that kube-apiserver never takes part in.
  if ((await readSecretsStorage(spec.paths)).encryption !== "on") await removeFile(spec.paths.encryptionConfig);
}
