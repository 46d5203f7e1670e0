import { annotationWarnings, overriddenArguments } from "../../core/config/ineffective-settings.ts";
import type { Notices } from "../../core/node/notices.ts";
import type { LocalNode } from "../../core/node/record.ts";
import type { Controller } from "../../core/operations/controller.ts";
import { findIgnoredFiles } from "./ignored-files.ts";

const lookMs = 30_000;
/** More would bury the rest of the status. */
const named = 5;

/** Notes annotations and files without effect in the status, for those who saw no warning: API clients and people who copy files. */
export function noteIgnoredSettings(self: () => LocalNode, notices: Pick<Notices, "set">): Controller {
  return {
    name: "note-ignored-settings",
    reconcile: async () => {
      const node = self();
      const annotations = node.role === "control-plane" ? annotationWarnings(node.config) : [];
      const found = [
        ...annotations.map(({ message, entry }) => `${message} (correct it, or run 'k8s set annotations=${entry}=-')`),
        ...overriddenArguments(node.config, node.nodeConfig).map(
          (argument) => `the cluster's ${argument} has no effect here, because this node was set up with its own value`,
        ),
        ...(await findIgnoredFiles(node.spec.paths)),
      ];
      const rest = found.length > named ? [`and ${found.length - named} more`] : [];
      const message = [...found.slice(0, named), ...rest].join("; ");
      notices.set("SettingsUsed", message === "" ? undefined : { reason: "NoEffect", message, harmless: true });
      return lookMs;
    },
  };
}
