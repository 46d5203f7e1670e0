import { sleep } from "@k8sd/lib/wait.ts";
import type { NodeSpec } from "../../../core/components/component.ts";
import type { Host } from "../../../core/host/host.ts";
import type { Notices } from "../../../core/node/notices.ts";
import type { Controller } from "../../../core/operations/controller.ts";
import { readPodLinks } from "../cni/pod-links.ts";
import { watchPodResults } from "../cni/pod-results.ts";
import type { EncryptionState } from "../routing/pod-encryption.ts";
import { createOptionalTable, ownTables } from "./nft-table.ts";
import { renderSourceRules, renderUnencryptedRules } from "./source-rules.ts";

export interface SpoofingDeps {
  readonly host: Pick<Host, "run">;
  readonly notices: Pick<Notices, "set">;
  readonly isWanted: () => boolean;
  /** Calls the listener after each change of the configuration. @returns removes the listener */
  readonly onChange: (listener: () => void) => () => void;
}

/** Restarting a firewall removes the rules, so they are checked again. */
const checkMs = 60_000;

/** Drops packets that Pods send with other addresses than their own, because NetworkPolicies trust source addresses. */
export function preventSpoofing(
  spec: () => Pick<NodeSpec, "paths" | "network">,
  { host, notices, isWanted, onChange }: SpoofingDeps,
): Controller & { setEncryption(state: EncryptionState): void } {
  const sources = createOptionalTable(ownTables.sources, host);
  const unencrypted = createOptionalTable(ownTables.unencrypted, host);
  /** Undefined until it is known, so that the rules of the process before stay. */
  let isEncrypted: boolean | undefined;
  let changed = Promise.withResolvers<void>();
  let checkedAt = performance.now();

  async function write(signal: AbortSignal): Promise<void> {
    const { paths, network } = spec();
    const verify = performance.now() - checkedAt >= checkMs / 2;
    if (verify) checkedAt = performance.now();
    const links = isWanted() ? await readPodLinks(paths) : [];
    const problems = [await sources.put(renderSourceRules(links), verify, signal)];
    if (isEncrypted !== undefined) {
      const rules = isWanted() && isEncrypted ? renderUnencryptedRules(network.podCidrs) : "";
      problems.push(await unencrypted.put(rules, verify, signal));
    }
    const problem = isWanted() ? problems.find((each) => each !== undefined) : undefined;
    const message = `Pods of this node can send with other addresses than their own: ${problem}`;
    notices.set(
      "SpoofingPrevented",
      problem === undefined ? undefined : { reason: "NotApplied", message, harmless: true },
    );
  }

  return {
    name: "prevent-spoofing",
    setEncryption: (state) => {
      // Other nodes still send unencrypted packets while this one prepares.
      if (state === "preparing" || isEncrypted === (state === "on")) return;
      isEncrypted = state === "on";
      changed.resolve();
    },
    reconcile: async (signal) => {
      const ended = new AbortController();
      const until = AbortSignal.any([signal, ended.signal]);
      changed = Promise.withResolvers();
      const forget = onChange(changed.resolve);
      try {
        if (isWanted()) await watchPodResults(spec().paths, until, changed.resolve);
        await write(signal);
        await Promise.race([changed.promise, sleep(checkMs, until)]);
        return 0;
      } finally {
        forget();
        ended.abort();
      }
    },
  };
}
