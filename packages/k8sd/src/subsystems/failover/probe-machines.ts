import { sleep } from "@k8sd/lib/wait.ts";
import { defaultPorts } from "../../core/config/defaults.ts";
import { probePort } from "../../core/host/probe-port.ts";
import type { Controller } from "../../core/operations/controller.ts";
import type { KnownMember } from "../../core/peers/roster.ts";
import type { Changes } from "./changes.ts";
import type { Witness } from "./witness.ts";

export interface ProbeDeps {
  readonly witness: Witness;
  readonly isOn: () => boolean;
  readonly members: () => readonly Pick<KnownMember, "id" | "addresses">[];
  /** Of the mesh and the configuration. */
  readonly changes: Changes;
  /** Called when the witness's view has changed. */
  readonly onView: () => void;
}

const probeMs = 1_000;
/** When a probe connects again, because TCP repeats a lost packet only after a second. */
const attemptsAtMs = [0, 200, 400, 600];

/** Carries out the witness's probes. */
export function probeMachines({ witness, isOn, members, changes, onView }: ProbeDeps): Controller {
  let told = "";

  async function probe(id: string, signal: AbortSignal): Promise<void> {
    const host = members().find((member) => member.id === id)?.addresses[0];
    const responded = await machineResponds(host, signal);
    if (signal.aborted) return;
    witness.probed(id, responded);
    changes.notify();
  }

  return {
    name: "probe-machines",
    reconcile: async (signal) => {
      using next = changes.next();
      if (isOn()) {
        for (const id of witness.due()) void probe(id, signal);
        const view = [...witness.view()].join();
        if (view !== told) onView();
        told = view;
      }
      await next.wait(isOn() ? witness.pauseMs() : Number.POSITIVE_INFINITY, signal);
      return 0;
    },
  };
}

/** A kernel accepts or refuses a connection however busy its programs are. Firewalls leave kubelet's port open for control planes. */
async function machineResponds(host: string | undefined, signal: AbortSignal): Promise<boolean> {
  const responded = new AbortController();
  const until = AbortSignal.any([signal, responded.signal]);
  const attempts = attemptsAtMs.map(async (atMs) => {
    await sleep(atMs, until);
    if (host === undefined) return;
    if ((await probePort({ host, port: defaultPorts.kubelet }, until, probeMs - atMs)) !== "blocked") responded.abort();
  });
  // A router's error ends an attempt early.
  await Promise.allSettled([...attempts, sleep(probeMs, until)]);
  return responded.signal.aborted;
}
