import { z } from "zod";

/** `silent`: neither the member's k8sd nor its kernel responds. `hung`: its k8sd has not responded for a minute. */
const evidence = z.enum(["silent", "hung"]);
export type Evidence = z.infer<typeof evidence>;

/** The members that the responding control plane takes for dead. */
export const failoverEvidenceResponse = z.object({ members: z.array(z.object({ id: z.string(), evidence })) });
