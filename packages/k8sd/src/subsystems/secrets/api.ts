import type { ChangeSecretsRequest, SecretsStatus } from "@k8sd/api-types";
import { AppError, errorText, isKind } from "@k8sd/lib/app-error.ts";
import { datastoreKind } from "../../core/components/datastore-kind.ts";
import type { Core } from "../../core/core.ts";
import { createLedger } from "../../core/ledger/ledger.ts";
import type { MemberRecord } from "../../core/ledger/records.ts";
import { createLedgerStore, untilSwapped } from "../../core/ledger/store.ts";
import { requireKubernetes } from "../../core/node/require-kubernetes.ts";
import { type Actor, recordAudit } from "../../core/node-db/record-audit.ts";
import type { ControlPlanePeers } from "../../core/peers/control-planes.ts";
import { keysWrite, readKeys, swapKeys, withNewKey } from "../../core/secrets/encryption-keys.ts";
import { type ApiServerPaths, readSecretsStorage } from "./api-server.ts";
import { controlPlanesOf, readProgress } from "./progress.ts";
import { countSecrets } from "./stored-secrets.ts";

export interface SecretsDeps extends Pick<Core, "audit" | "connections" | "member" | "now" | "seal"> {
  readonly paths: ApiServerPaths;
  readonly copies: Pick<ControlPlanePeers, "clientFor">;
}

type Action = ChangeSecretsRequest["action"];

const doing: Readonly<Record<Action, string>> = { enable: "encrypt Secrets", rotate: "rotate the key of Secrets" };

/** The encryption of Secrets for administrators and for other control planes. */
export function createSecretsApi(deps: SecretsDeps) {
  async function status(signal: AbortSignal): Promise<SecretsStatus> {
    const datastore = await deps.connections().datastore();
    const { encryption, prefix } = await readSecretsStorage(deps.paths);
    const keys = (await readKeys(createLedgerStore(datastore), await deps.seal(), signal))?.value;
    const common = {
      encryption,
      ...(keys && { key: { name: keys.newest.name, created: new Date(keys.createdAt).toISOString() } }),
      "external-datastore": datastoreKind(deps.member().node.spec.datastore) === "external",
    };
    if (keys === undefined || keys.phase === "done") {
      return { ...common, "waiting-for": [], secrets: await countSecrets({ datastore, prefix }, signal) };
    }
    return { ...common, phase: keys.phase, "waiting-for": (await readProgress(datastore, keys, signal)).waiting };
  }

  async function obstacle(): Promise<{ obstacle?: string }> {
    const { extraArgs } = deps.member().node.spec;
    const found = (await readSecretsStorage(deps.paths, extraArgs["kube-apiserver"])).obstacle;
    return found === undefined ? {} : { obstacle: found };
  }

  /** Throws before anything changes, for a control plane that the change would wait for. */
  async function check({ id, name, k8sdAddress }: MemberRecord, action: Action, signal: AbortSignal): Promise<void> {
    const refused = (reason: string, remedy: string): AppError =>
      new AppError("conflict", `cannot ${doing[action]}: ${reason}`, { remedy });
    const ask = async () => (await deps.copies.clientFor(k8sdAddress)).ask("secretsObstacle", undefined, signal);
    const found = await (id === deps.member().id ? obstacle() : ask()).catch((error: unknown) => {
      signal.throwIfAborted();
      if (isKind(error, "not-found"))
        throw refused(`the k8sd of ${name} is too old`, "Upgrade all control planes first.");
      const remedy = `Start ${name}, or remove it with 'k8s remove-node'.`;
      throw refused(`${name} does not respond: ${errorText(error)}`, remedy);
    });
    if (found.obstacle === undefined) return;
    throw refused(
      `on ${name}, ${found.obstacle}`,
      "Keep managing the encryption yourself, or decrypt all Secrets and remove that argument first.",
    );
  }

  /** Does nothing while a change is under way, so that a repeated command follows it. */
  async function begin(action: Action, signal: AbortSignal): Promise<void> {
    await requireKubernetes(deps, doing[action]);
    const datastore = await deps.connections().datastore();
    const store = createLedgerStore(datastore);
    await untilSwapped(doing[action], signal, async () => {
      const seal = await deps.seal();
      const seen = await readKeys(store, seal, signal);
      if (seen !== undefined && seen.value.phase !== "done") return true;
      const members = controlPlanesOf(await createLedger(datastore).members(signal));
      await Promise.all(members.filter(({ state }) => state === "active").map((each) => check(each, action, signal)));
      if (seen === undefined && action === "rotate") {
        throw new AppError("conflict", `cannot ${doing.rotate}: they are not encrypted`, {
          remedy: "Run 'k8s secrets enable'.",
        });
      }
      const { prefix } = await readSecretsStorage(deps.paths);
      const hasPlainText = seen === undefined || (await countSecrets({ datastore, prefix }, signal)).plain > 0;
      if (action === "enable" && !hasPlainText) return true;
      const keys = { ...withNewKey(seen?.value, seal, deps.now()), hasPlainText };
      return (await swapKeys(store, seen, [keysWrite(keys, seal)], signal)) || undefined;
    });
  }

  return {
    status,
    obstacle,
    async change({ action }: ChangeSecretsRequest, caller: Actor, signal: AbortSignal): Promise<SecretsStatus> {
      const begun = begin(action, signal);
      recordAudit(deps.audit, caller, { action: `secrets.${action}`, details: {} }, begun);
      await begun;
      return status(signal);
    },
  };
}
