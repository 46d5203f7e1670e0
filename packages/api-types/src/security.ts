import { z } from "zod";

export const securityCheckResult = z.object({
  /** Its number in the benchmark, such as `1.2.15`. */
  id: z.string(),
  title: z.string(),
  /** False for a recommendation that the benchmark leaves to the reader's judgement. */
  scored: z.boolean(),
  /** `explained`: k8sd reaches the goal in another way. `manual`: a person has to decide. `skipped`: it does not apply here. */
  status: z.enum(["pass", "fail", "explained", "manual", "skipped"]),
  /** What k8sd found. */
  detail: z.string(),
  /** Shell commands that fix a failure, in order. */
  fix: z.array(z.string()),
});
export type SecurityCheckResult = z.infer<typeof securityCheckResult>;

export const securityReport = z.object({
  benchmark: z.string(),
  node: z.string(),
  checks: z.array(securityCheckResult),
  /** Reasons to doubt some results. */
  notes: z.array(z.string()),
});
export type SecurityReport = z.infer<typeof securityReport>;
