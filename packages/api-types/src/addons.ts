import { z } from "zod";
import { anyMap, bounds, text, textList, timestamp } from "./bounds.ts";
import { endpoint } from "./endpoint.ts";

/** An add-on as users describe it, with exactly one of `path`, `manifests` and `chart`. */
export const addonSource = z.strictObject({
  name: text,
  /** A file or directory of manifests on this node, or the archive or directory of a chart. */
  path: text.optional(),
  /** YAML documents. */
  manifests: z.string().max(bounds.bodyBytes).optional(),
  /** A chart as Helm names it: a name in `repo`, or a URL with the scheme oci, https or http. */
  chart: text.optional(),
  repo: text.optional(),
  version: text.optional(),
  /** For the release, and for objects that name none. */
  namespace: text.optional(),
  /** Paths on this node. Later files win, then `values`, then `set`. */
  "values-files": textList.optional(),
  values: anyMap.optional(),
  /** As for Helm's `--set`. */
  set: textList.optional(),
  /** Time for a chart's hooks and for an upgrade to become ready, such as "10m". */
  "chart-timeout": text.optional(),
  /** Add-ons that have to be ready first. */
  "depends-on": textList.optional(),
  /** Adopts objects and releases that exist already. */
  "take-ownership": z.boolean().optional(),
});
export type AddonSource = z.infer<typeof addonSource>;

export const addonStatus = z.object({
  name: z.string(),
  /** Changes with each apply and removal. */
  id: z.string(),
  /** "waiting": for another add-on or a webhook. "not-ready": applied, but an object is not healthy. */
  state: z.enum(["applying", "waiting", "ready", "not-ready", "failed", "removing", "removed"]),
  message: z.string(),
  /** Where its content came from. */
  source: z.string(),
  /** Objects that it no longer has and that were not deleted, each with the reason. */
  kept: z.array(z.string()).optional(),
  "updated-at": timestamp,
});
export type AddonStatus = z.infer<typeof addonStatus>;

export const listAddonsResponse = z.object({ addons: z.array(addonStatus) });

export const applyAddonResponse = z.object({ id: z.string(), warnings: z.array(z.string()) });
export type ApplyAddonResponse = z.infer<typeof applyAddonResponse>;

export const addonChange = z.object({
  action: z.enum(["create", "change", "delete", "keep"]),
  /** "Deployment shop/web" */
  object: z.string(),
  /** Hunks of a unified diff, without the values of Secrets. For "keep", the reason. */
  detail: z.string(),
});
export type AddonChange = z.infer<typeof addonChange>;

export const previewAddonResponse = z.object({ changes: z.array(addonChange), warnings: z.array(z.string()) });
export type PreviewAddonResponse = z.infer<typeof previewAddonResponse>;

export const removeAddonRequest = z.strictObject({
  name: text,
  /** Skips the hooks of charts, and does not wait for finalizers. */
  force: z.boolean().default(false),
});
export type RemoveAddonRequest = z.infer<typeof removeAddonRequest>;

export const removeAddonResponse = z.object({ id: z.string() });

export const addonEndpoints = {
  /** The add-ons with their observed health. */
  listAddons: endpoint({ access: "member", response: listAddonsResponse }),
  /** Responds when the add-on is stored. With only a name, the stored content is applied again. */
  applyAddon: endpoint({
    access: "trusted-control-plane",
    request: addonSource,
    response: applyAddonResponse,
  }),
  /** Lists what `applyAddon` would change. */
  previewAddon: endpoint({
    access: "trusted-control-plane",
    request: addonSource,
    response: previewAddonResponse,
  }),
  /** Responds when the removal has begun. */
  removeAddon: endpoint({
    access: "trusted-control-plane",
    request: removeAddonRequest,
    response: removeAddonResponse,
  }),
  /** The add-on with this name, also for an hour after its removal. */
  getAddon: endpoint({ access: "trusted-control-plane", response: addonStatus }),
} as const;
