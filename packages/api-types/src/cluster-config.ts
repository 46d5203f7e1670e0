import { z } from "zod";
import { mapOf, nanoseconds, text, textList } from "./bounds.ts";
import {
  allConfigKeys,
  type ConfigKey,
  type ConfigValues,
  nestPaths,
  type UserFacingClusterConfig,
} from "./config-shape.ts";
import { userFacingDatastoreConfig } from "./datastore.ts";

const valueSchemas: { readonly [Type in keyof ConfigValues]: z.ZodType<ConfigValues[Type]> } = {
  boolean: z.boolean(),
  integer: z.int(),
  string: text,
  list: textList,
  annotations: mapOf(z.string().max(64 * 1024)),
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

export const updateClusterConfigRequest = z.strictObject({
  config: userFacingClusterConfig.optional(),
  datastore: userFacingDatastoreConfig.optional(),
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

/** Empty, except for a dry run. */
export const updateClusterConfigResponse = z.object({
  changes: z.array(configDifference).optional(),
  /** Files written or removed, and services restarted, started or stopped. */
  effects: z
    .array(z.object({ node: z.string(), files: z.array(z.string()), services: z.array(z.string()) }))
    .optional(),
});
export type UpdateClusterConfigResponse = z.infer<typeof updateClusterConfigResponse>;
