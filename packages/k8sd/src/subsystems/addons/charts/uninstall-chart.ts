import { dataHolders } from "../objects/holds-data.ts";
import { keyOf, uniqueIds } from "../objects/object-id.ts";
import { keepAnnotation, releaseOf } from "../objects/ownership.ts";
import { pruneObjects } from "../objects/prune-objects.ts";
import type { OwnRelease } from "../records.ts";
import type { Run } from "../run.ts";
import { objectsOfManifest } from "./release-objects.ts";
import { createRevisions } from "./revisions.ts";
import { helmDeadlineMs, releaseFlags, releaseTitle } from "./upgrade-command.ts";

/** Uninstalls a release. Objects that may hold data are hidden from Helm, and deleted only when they hold none. */
export async function uninstallChart(release: OwnRelease, run: Run): Promise<void> {
  const { signal, wanted } = run;
  const revisions = createRevisions(run.kube, release, signal);
  const last = (await revisions.list()).at(-1);
  if (last !== undefined && last.addon !== wanted.name) return run.inventory.dropRelease(release);
  let { objects } = release;
  if (last !== undefined) {
    await run.report(`uninstalling the ${releaseTitle(release)}`);
    const listed = await objectsOfManifest(await revisions.manifest(last), release, run);
    const isKeptByChart = ({ object }: (typeof listed)[number]) =>
      object.metadata.annotations?.[keepAnnotation] === "keep";
    objects = uniqueIds([...objects, ...listed.map(({ id }) => id)]);
    await run.inventory.setRelease({ ...release, objects, isBusy: true });
    const candidates = listed.filter((each) => !isKeptByChart(each)).map(({ id }) => id);
    const spared = new Set((await dataHolders(candidates, run)).map(keyOf));
    if (spared.size > 0) {
      const rest = listed.filter(({ id }) => !spared.has(keyOf(id))).map(({ object }) => JSON.stringify(object));
      await revisions.setManifest(last, rest.map((text) => `---\n${text}\n`).join(""));
    }
    await using work = await run.helm.workspace();
    const flags = [...releaseFlags(release), ...(wanted.order === "force-remove" ? ["--no-hooks"] : [])];
    await work.run(["uninstall", release.name, "--ignore-not-found", ...flags], {
      what: `cannot uninstall the ${releaseTitle(release)}`,
      remedy: `'k8s addon remove ${wanted.name} --force' skips the chart's hooks.`,
      timeoutMs: helmDeadlineMs(release),
      signal,
    });
  }
  // Helm knows only the last revision, so this also finds what an interrupted upgrade had not deleted yet.
  await pruneObjects(objects, (live) => releaseOf(live) === `${release.namespace}/${release.name}`, run);
  await run.inventory.dropRelease(release);
}
