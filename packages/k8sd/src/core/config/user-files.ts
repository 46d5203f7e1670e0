import {
  type BootstrapConfig,
  bootstrapConfig,
  type ControlPlaneJoinConfig,
  controlPlaneJoinConfig,
  refreshCertificatesUpdateRequest,
  type UserFacingClusterConfig,
  userFacingClusterConfig,
  type WorkerJoinConfig,
  workerJoinConfig,
} from "@k8sd/api-types";
import type { z } from "zod";
import { suppliedProblems } from "../pki/check.ts";
import { usesOwnDatastore } from "./datastore-servers.ts";
import { applyNewClusterDefaults } from "./defaults.ts";
import { joinProblems, splitBootstrap } from "./from-bootstrap.ts";
import { annotationWarnings, dormantSettings } from "./ineffective-settings.ts";
import type { Problem } from "./problems.ts";
import { keysOf, type Parsed, parse, parseText, readDocument } from "./read-document.ts";
import { storedForm, userFacingProblems } from "./user-facing.ts";
import { problemsOf } from "./validate.ts";

export { type LaunchFile, readLaunchFile, unusedLaunchKeys } from "./launch-file.ts";
export type { Problem } from "./problems.ts";
export { scalarAsBoolean } from "./yaml-scalar.ts";

export interface Checked<T> {
  /** Undefined when the document has a problem. */
  readonly value: T | undefined;
  /** False: its syntax or its keys are wrong, so no rule was applied. */
  readonly parsed: boolean;
  /** In document order. */
  readonly problems: readonly Problem[];
  /** Accepted, but probably not what the author meant. */
  readonly warnings: readonly Problem[];
}

/** A kind of file that users write. */
export interface DocumentType<T> {
  /** Lower-case names of its top-level keys. */
  readonly keys: ReadonlySet<string>;
  /** Finds every problem that shows without the node that the document is for. */
  check(text: string | Parsed): Checked<T>;
}

export const parseBootstrapConfig = (text: string): BootstrapConfig => parseText(bootstrapConfig, text);
export const parseControlPlaneJoinConfig = (text: string): ControlPlaneJoinConfig =>
  parseText(controlPlaneJoinConfig, text);
export const parseWorkerJoinConfig = (text: string): WorkerJoinConfig => parseText(workerJoinConfig, text);

/** The file for `k8s datastore migrate --to external`: the datastore keys of a bootstrap configuration. */
const datastoreConfig = bootstrapConfig.pick({
  "datastore-type": true,
  "datastore-servers": true,
  "datastore-ca-crt": true,
  "datastore-client-crt": true,
  "datastore-client-key": true,
});

export const documents = {
  bootstrap: define(bootstrapConfig, {
    section: "cluster-config.",
    problems: bootstrapProblems,
    warnings: bootstrapWarnings,
  }),
  "control-plane": define(controlPlaneJoinConfig, {
    problems: (config) => [...joinProblems(config), ...certificateProblems(config, "control-plane")],
  }),
  worker: define(workerJoinConfig, {
    problems: (config) => [...joinProblems(config), ...certificateProblems(config, "worker")],
  }),
  cluster: define(userFacingClusterConfig, {
    partial: true,
    problems: clusterProblems,
    warnings: annotationWarnings,
  }),
  datastore: define(datastoreConfig, {
    problems: (config) => bootstrapProblems({ "datastore-type": "external", ...config }),
  }),
};
export type DocumentKind = keyof typeof documents;

/** The file for `k8s refresh-certs --external-certificates`. The node checks the certificates. */
export const certificatesDocument = define(refreshCertificatesUpdateRequest, { problems: () => [] });

/**
 * Checks a document of an unknown kind. Kinds share most keys, so it may be valid as several.
 * @returns the kinds that it is valid as, or the one whose problems are returned
 */
export function checkAsAny(
  kinds: readonly DocumentKind[],
  text: string,
): Checked<unknown> & { readonly kinds: readonly DocumentKind[] } {
  const parsed = parse(text);
  const keys = keysOf(parsed).map((key) => key.toLowerCase());
  const unknownIn = (kind: DocumentKind) => keys.filter((key) => !documents[kind].keys.has(key)).length;
  const fewest = Math.min(...kinds.map(unknownIn));
  const results = kinds
    .filter((kind) => unknownIn(kind) === fewest)
    .map((kind) => ({ kind, checked: documents[kind].check(parsed) }));
  const valid = results.filter(({ checked }) => checked.problems.length === 0);
  const [shown] = valid.length > 0 ? valid : results;
  if (shown === undefined) throw new RangeError("no kind of document was given");
  return { ...shown.checked, kinds: valid.length > 0 ? valid.map(({ kind }) => kind) : [shown.kind] };
}

interface Rules<T> {
  /** Prefix of keys that rules name without it. */
  readonly section?: string;
  /** The document is a part of a configuration, so problems with keys that it lacks do not count. */
  readonly partial?: boolean;
  problems(config: T): readonly Problem[];
  warnings?(config: T): readonly Problem[];
}

function define<T>(schema: z.ZodType<T> & Pick<z.ZodObject, "shape">, rules: Rules<T>): DocumentType<T> {
  const { section = "", partial = false, problems, warnings = () => [] } = rules;
  return {
    keys: new Set(Object.keys(schema.shape).map((key) => key.toLowerCase())),
    check(text) {
      const reading = readDocument(schema, text);
      const { value } = reading;
      if (value === undefined) return { ...reading, parsed: false, problems: reading.problems.toSorted(byPlace) };
      const place = (found: Problem): Problem => {
        const [field, at] = [found.field, section + found.field]
          .map((key) => [key, reading.placeOf(key, found.entry)] as const)
          .find(([, position]) => position !== undefined) ?? [found.field];
        return at === undefined ? found : { ...found, field, at };
      };
      const found = problems(value)
        .map(place)
        .filter(({ at }) => !partial || at !== undefined)
        .sort(byPlace);
      return {
        value: found.length === 0 ? value : undefined,
        parsed: true,
        problems: found,
        warnings: [...reading.warnings, ...warnings(value).map(place)],
      };
    },
  };
}

/** Problems with missing keys have no place and come first. */
function byPlace({ at: a }: Problem, { at: b }: Problem): number {
  return (a?.line ?? 0) - (b?.line ?? 0) || (a?.column ?? 0) - (b?.column ?? 0);
}

function bootstrapProblems(config: BootstrapConfig): readonly Problem[] {
  const { cluster, problems } = splitBootstrap(config);
  return [...problems, ...problemsOf(applyNewClusterDefaults(cluster)), ...certificateProblems(config, "bootstrap")];
}

function bootstrapWarnings(config: BootstrapConfig): readonly Problem[] {
  const { cluster } = splitBootstrap(config);
  return [...annotationWarnings(cluster), ...dormantSettings(applyNewClusterDefaults(cluster), config)];
}

/** A part is valid if some cluster fits it, so missing keys that other keys depend on get suitable values. */
function clusterProblems(config: UserFacingClusterConfig): readonly Problem[] {
  const { network, "load-balancer": loadBalancer, ...rest } = storedForm(config);
  const fitting = {
    ...rest,
    network: { enabled: network["kube-proxy-enabled"] !== true, ...network },
    "load-balancer": { "bgp-local-asn": 1, "bgp-peer-address": "peer", "bgp-peer-asn": 1, ...loadBalancer },
    "local-storage": { "local-path": "/volumes", ...rest["local-storage"] },
  };
  return [...userFacingProblems(config), ...problemsOf(fitting)];
}

function certificateProblems(
  config: BootstrapConfig & ControlPlaneJoinConfig,
  kind: "bootstrap" | "control-plane" | "worker",
): readonly Problem[] {
  const errors = suppliedProblems(config, {
    role: kind === "worker" ? "worker" : "control-plane",
    datastore: usesOwnDatastore(config) ? "managed" : "external",
    createAuthorities: kind === "bootstrap",
    now: new Date(),
  });
  return errors.map(({ field = "", message, remedy = "Correct the certificate." }) => ({ field, message, remedy }));
}
