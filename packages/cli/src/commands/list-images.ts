import { join } from "node:path";
import type { Command } from "commander";
import type { CliDeps } from "../terminal/deps.ts";
import { subcommand } from "../terminal/usage.ts";

/** For machines without internet access: the images that a node pulls. */
export function listImagesCommand(deps: CliDeps): Command {
  return subcommand("list-images", "List the images that the cluster's features use", deps).action(async () => {
    const [{ featureImages }, { readImageDigests, withDigests }, { defaultPauseImage }, { snapOf }] = await Promise.all(
      [
        import("@k8sd/k8sd/core/components/feature-images.ts"),
        import("@k8sd/k8sd/core/components/image-digests.ts"),
        import("@k8sd/k8sd/core/components/pause-image.ts"),
        import("../terminal/exec-program.ts"),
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
