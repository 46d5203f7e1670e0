import { isKind } from "@k8sd/lib/app-error.ts";
import type { Logger } from "pino";
import type { Host } from "../../../core/host/host.ts";
import { hasOffloads, setOffloads } from "../routing/offloads.ts";
import type { Target } from "./targets.ts";

/** Results of one probe for the Pods of other nodes. */
export interface Probed {
  readonly reached: readonly Target[];
  /** Without those for which this machine shows the cause. */
  readonly lost: readonly Target[];
}

/** Asks again from the Pods' network. @returns the targets that do not respond */
export type AskAgain = (targets: readonly Target[]) => Promise<readonly Target[]>;

/** The interface's alias during a trial, so that k8sd can continue it after a restart. */
const onTrial = "offloads-on-trial";

/**
 * Finds out whether offloads damage the packets of one tunnel interface. They are off while the probe fails, because the other
 * node may need to switch its own off too. They stay off only if the probe then fails again with them.
 */
export function createOffloadTrial(link: string, host: Pick<Host, "run">, log: Logger) {
  /** Names of the nodes for which the offloads are off on trial. */
  let suspects: readonly (string | undefined)[] = [];
  let lacksEthtool = false;
  let isResumed = false;

  const setAlias = (alias: string, signal: AbortSignal) =>
    host.run(["ip", "link", "set", "dev", link, "alias", alias], { signal, okExitCodes: [1] });

  async function resume(targets: readonly Target[], signal: AbortSignal): Promise<void> {
    if (isResumed || targets.length === 0) return;
    const { stdout } = await host.run(["ip", "link", "show", "dev", link], { signal, okExitCodes: [1] });
    if (stdout.includes(onTrial)) suspects = targets.map(({ node }) => node);
    isResumed = true;
  }

  async function switchOff(signal: AbortSignal): Promise<boolean> {
    try {
      const wereOn = await hasOffloads(link, host, signal);
      if (wereOn) {
        await setAlias(onTrial, signal);
        await setOffloads(link, "off", host, signal);
      }
      lacksEthtool = false;
      return wereOn;
    } catch (error) {
      if (!isKind(error, "not-found")) throw error;
      lacksEthtool = true;
      return false;
    }
  }

  return {
    /** @param probed only the targets behind this interface */
    async follow({ reached, lost }: Probed, ask: AskAgain, signal: AbortSignal): Promise<void> {
      await resume([...reached, ...lost], signal);
      if (lost.length > 0) {
        if ((await switchOff(signal)) || suspects.length > 0) suspects = lost.map(({ node }) => node);
        return;
      }
      if (suspects.length === 0) return;
      const cured = reached.filter(({ node }) => suspects.includes(node));
      suspects = [];
      await setOffloads(link, "on", host, signal);
      await setAlias("", signal);
      if ((await ask(cured)).length === 0) return;
      await setOffloads(link, "off", host, signal);
      log.warn({ link }, "Switched off offloads that damage packets");
    },
    advice: (): string | undefined =>
      lacksEthtool ? "Also install ethtool, so that k8sd can try the tunnel without checksum offload." : undefined,
  };
}
