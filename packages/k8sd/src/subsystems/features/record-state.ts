import { isDeepStrictEqual } from "node:util";
import { bounds } from "@k8sd/api-types";
import { errorText } from "@k8sd/lib/app-error.ts";
import { excerpt } from "@k8sd/lib/excerpt.ts";
import type { Logger } from "pino";
import type { KubeClient } from "../../core/kube/kube-client.ts";
import { warnAbout } from "../../core/kube/warn.ts";
import type { Feature, Observation } from "./common/feature.ts";
import { keyOf } from "./common/list-all.ts";
import type { Note } from "./common/notes.ts";
import type { FeatureRecords, FeatureState } from "./common/records.ts";

interface RecordDeps {
  readonly records: FeatureRecords;
  readonly kube: () => Promise<KubeClient>;
  readonly now: () => number;
  readonly log: Pick<Logger, "warn">;
}

type RecordedNote = NonNullable<FeatureState["notes"]>[number];

/** Keeps the status readable and the record small. */
const maxNotes = 20;

/**
 * Stores what was observed of a feature if it differs, and creates an Event for each new note.
 * @param observation undefined for a disabled feature
 */
export async function recordState(
  { name, version }: Pick<Feature, "name" | "version">,
  observation: Observation | undefined,
  { records, kube, now, log }: RecordDeps,
  signal: AbortSignal,
): Promise<void> {
  const seen = await records.read(name, signal);
  const { objects = [], state: before } = seen?.value ?? {};
  if (observation === undefined) {
    if (before !== undefined) await records.write({ feature: name, objects }, seen, signal);
    return;
  }
  const { working, notes: all = [] } = observation;
  const text = working ? observation.message : `not ready: ${observation.reason.replaceAll(/\s+/g, " ")}`;
  const message = excerpt(text, bounds.text);
  const shown = all.slice(0, maxNotes);
  const rest = {
    name,
    reason: "MoreNotes",
    message: `${all.length - maxNotes} more notes follow when these are solved`,
  };
  const notes = [...shown.map(recorded), ...(all.length > maxNotes ? [rest] : [])];
  const state: FeatureState = { working, message, version, ...(notes.length === 0 ? {} : { notes }), at: now() };
  if (isDeepStrictEqual({ ...before, at: state.at }, state)) return;
  await records.write({ feature: name, objects, state }, seen, signal);
  const isNew = (note: Note): boolean => !before?.notes?.some((old) => isDeepStrictEqual(old, recorded(note)));
  for (const note of shown.filter(isNew)) {
    await warnAbout(note.about, note, await kube(), { now: now(), signal }).catch((error: unknown) => {
      log.warn({ feature: name, error: errorText(error) }, "Cannot create an Event");
    });
  }
}

/** Messages quote users' objects, which must not reach a terminal with control characters. */
function recorded({ about, reason, message }: Note): RecordedNote {
  const name = `${about.kind} ${keyOf({ metadata: about.metadata ?? {} })}`;
  return { name, reason, message: excerpt(message) };
}
