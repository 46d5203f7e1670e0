import { z } from "zod";
import { nanoseconds } from "./bounds.ts";

export const stopStartRequest = z.strictObject({ timeout: nanoseconds.default(0) });

export const stopStartResponse = z.object({ warnings: z.array(z.string()) });
