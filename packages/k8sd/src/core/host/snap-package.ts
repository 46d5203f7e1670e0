import { existsSync } from "node:fs";
import { request } from "node:http";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { AppError } from "@k8sd/lib/app-error.ts";
import { withDeadline } from "@k8sd/lib/wait.ts";
import type { Run } from "./run.ts";

/** Exactly one of the fields is set. */
export type SnapTarget = { readonly channel: string } | { readonly revision: string } | { readonly localPath: string };

export interface SnapChange {
  /** As snapd tells it: `Doing`, `Done`, `Error`. */
  readonly status: string;
  readonly ready: boolean;
  /** "" without an error. */
  readonly error: string;
}

/** The snap that contains k8sd. */
export interface SnapPackage {
  /** Starts a refresh, which restarts k8sd. @returns the ID of snapd's change; "" when the snap is up to date */
  refresh(target: SnapTarget, signal: AbortSignal): Promise<string>;
  change(id: string, signal: AbortSignal): Promise<SnapChange>;
  /** Keeps snapd from refreshing the snap by itself for some time. `refresh` still works. */
  hold(hours: number, signal: AbortSignal): Promise<void>;
}

/** snapd answers both at once, because it works in the background. */
const answerMs = 30_000;

export function createSnapPackage(root: string, instance: string, run: Run): SnapPackage {
  const socketPath = join(root, "run/snapd.socket");
  return {
    refresh: async (target, signal) => {
      const { stdout } = await run(["snap", ...argumentsFor(target, instance), "--no-wait"], {
        signal,
        timeoutMs: answerMs,
      });
      return stdout.trim();
    },
    change: async (id, signal) => {
      if (!existsSync(socketPath)) throw new AppError("unavailable", "snapd does not run");
      const answer = await get(socketPath, `/v2/changes/${encodeURIComponent(id)}`, withDeadline(signal, answerMs));
      const { result } = JSON.parse(answer) as {
        readonly result: {
          readonly status?: string;
          readonly ready?: boolean;
          readonly err?: string;
          readonly message?: string;
        };
      };
      if (result.status === undefined) throw new AppError("not-found", result.message ?? `snapd knows no change ${id}`);
      return { status: result.status, ready: result.ready ?? false, error: result.err ?? "" };
    },
    hold: async (hours, signal) => {
      await run(["snap", "refresh", `--hold=${hours}h`, instance], { signal, timeoutMs: answerMs });
    },
  };
}

function argumentsFor(target: SnapTarget, instance: string): readonly string[] {
  if ("localPath" in target) return ["install", target.localPath, "--classic", "--dangerous", "--name", instance];
  const to = "channel" in target ? `--channel=${target.channel}` : `--revision=${target.revision}`;
  return ["refresh", instance, "--amend", to];
}

function get(socketPath: string, path: string, signal: AbortSignal): Promise<string> {
  const { promise, resolve, reject } = Promise.withResolvers<string>();
  const outgoing = request({ socketPath, path, agent: false, signal, headers: { host: "snapd" } }, (answer) => {
    text(answer).then(resolve, reject);
  });
  outgoing.on("error", reject).end();
  return promise;
}
