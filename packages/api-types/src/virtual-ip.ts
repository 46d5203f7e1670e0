import { z } from "zod";
import { text, textList } from "./bounds.ts";

/** The addresses of the API that a change of the configuration adds. */
export const checkApiAddressesRequest = z.strictObject({
  names: textList.max(2).default([]),
  "virtual-ip": text.optional(),
});
export type CheckApiAddressesRequest = z.infer<typeof checkApiAddressesRequest>;

export const checkApiAddressesResponse = z.object({
  /** Absent when the control plane can serve them. */
  obstacle: z.object({ reason: z.string(), remedy: z.string() }).optional(),
});

export const virtualIpState = z.object({
  holds: z.boolean(),
  /** Why the control plane cannot take the virtual IP. */
  problem: z.string().optional(),
});
export type VirtualIpState = z.infer<typeof virtualIpState>;
