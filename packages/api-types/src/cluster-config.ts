import { z } from "zod";
import { bounds, mapOf, nanoseconds, text, textList } from "./bounds.ts";
import {
  allConfigKeys,
  type ConfigKey,
  type ConfigValues,
  nestPaths,
  type UserFacingClusterConfig,
} from "./config-shape.ts";
import { userFacingDatastoreConfig } from "./datastore.ts";

const annotationLength = 64 * 1024;

const valueSchemas: { readonly [Type in keyof ConfigValues]: z.ZodType<ConfigValues[Type]> } = {
  boolean: z.boolean(),
  integer: z.int(),
  string: text,
  list: textList,
  annotations: mapOf(z.string().max(annotationLength)),
};

function keySchema({ type, nullable }: ConfigKey): z.ZodType {
  return (nullable ? valueSchemas[type].nullable() : valueSchemas[type]).optional();
}

/** The schema and its type derive from the same table, which the compiler cannot follow. */
export const userFacingClusterConfig = z.strictObject(
  nestPaths(
    allConfigKeys.map((key) => [key.path, keySchema(key)]),
    (section) => z.strictObject(section).optional(),
  ),
) as z.ZodType as z.ZodType<UserFacingClusterConfig, UserFacingClusterConfig> & Pick<z.ZodObject, "shape">;

export const getClusterConfigResponse = z.object({
  /** The configuration, despite its name in the contract. */
  status: userFacingClusterConfig,
  datastore: userFacingDatastoreConfig,
  "pod-cidr": z.string().optional(),
  "service-cidr": z.string().optional(),
});
export type GetClusterConfigResponse = z.infer<typeof getClusterConfigResponse>;

/** A change of single arguments in a component's annotation. The other arguments stay. */
const argumentEdit = z.strictObject({
  component: text,
  /** `add` also replaces the value of an argument. */
  action: z.enum(["add", "remove"]),
  /** In the annotation's syntax: `--v=4 --max-pods=200`. `remove` needs only the names. */
  arguments: z.string().max(annotationLength),
});
export type ArgumentEdit = z.infer<typeof argumentEdit>;

export const updateClusterConfigRequest = z.strictObject({
  config: userFacingClusterConfig.optional(),
  datastore: userFacingDatastoreConfig.optional(),
  /** Applied in order, after `config`. */
  "argument-edits": z.array(argumentEdit).max(bounds.list).optional(),
  /** Allows a change that switches the encryption of Secrets off. */
  force: z.boolean().optional(),
  /** Time to wait for another operation; 0 for one minute. */
  timeout: nanoseconds.default(0),
  /** Returns the changes without applying them. */
  "dry-run": z.boolean().default(false),
});
export type UpdateClusterConfigRequest = z.infer<typeof updateClusterConfigRequest>;

const configValue = z.union([z.string(), z.number(), z.boolean(), z.array(z.string())]);

/** Change of a key such as `dns.cluster-domain`. An absent value means that the key is not set. */
export const configDifference = z.object({
  key: z.string(),
  old: configValue.optional(),
  new: configValue.optional(),
});
export type ConfigDifference = z.infer<typeof configDifference>;

/** `changes` and `effects` are only in the response to a dry run. */
export const updateClusterConfigResponse = z.object({
  /** What the change does that the caller may not expect. Absent without any. */
  warnings: z.array(z.string()).optional(),
  changes: z.array(configDifference).optional(),
  /** Files written or removed, and services restarted, started or stopped. */
  effects: z
    .array(z.object({ node: z.string(), files: z.array(z.string()), services: z.array(z.string()) }))
    .optional(),
});
export type UpdateClusterConfigResponse = z.infer<typeof updateClusterConfigResponse>;
