import { join } from "node:path";
import type { Command } from "commander";
import type { CliDeps } from "../deps.ts";
import { subcommand } from "../usage.ts";

/** For machines without internet access: the images that a node pulls. */
export function listImagesCommand(deps: CliDeps): Command {
  return subcommand("list-images", "List the images that the cluster's features use", deps).action(async () => {
    const [{ featureImages }, { readImageDigests, withDigests }, { defaultPauseImage }, { snapOf }] = await Promise.all(
      [
        import("@k8sd/k8sd/features/images.ts"),
        import("@k8sd/k8sd/components/image-digests.ts"),
        import("@k8sd/k8sd/components/pause-image.ts"),
        import("../exec-program.ts"),
      ],
    );
    const digests = await readImageDigests(join(snapOf(deps), "manifests"));
    deps.print(
      [...Object.values(featureImages), defaultPauseImage]
        .sort()
        .map((image) => `${withDigests(image, digests)}\n`)
        .join(""),
    );
  });
}
