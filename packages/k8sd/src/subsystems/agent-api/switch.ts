import type { AgentApiStatus, AgentCredentials, AgentCredentialsRequest } from "@k8sd/api-types";
import { AppError } from "@k8sd/lib/app-error.ts";
import { createExclusive } from "@k8sd/lib/exclusive.ts";
import { type Actor, recordAudit } from "../../core/node-db/record-audit.ts";
import type { Controller } from "../../core/operations/controller.ts";
import type { AgentServer, AgentServerDeps } from "./serve.ts";
import type { AgentApiAuthority, AgentApiOrder, AgentApiSettings } from "./store.ts";

export interface AgentSwitch {
  status(): AgentApiStatus;
  /**
   * Starts, moves or stops the API. Nothing changes when it cannot listen.
   */
  set(order: AgentApiOrder, caller: Actor, signal: AbortSignal): Promise<AgentApiStatus>;
  /** Issues the certificate of a client. */
  credentials(request: AgentCredentialsRequest, caller: Actor): Promise<AgentCredentials>;
  /** Makes the certificates of all clients invalid, because another authority issues the next ones. */
  revoke(caller: Actor, signal: AbortSignal): Promise<void>;
  /** Starts the API with the daemon if it is switched on, also when its port is in use at first. */
  readonly controller: Controller;
  close(): Promise<void>;
}

const work = "agent-api";
const drainMs = 2_000;
/** A look at one row of the node's database. */
const lookMs = 60_000;

/** Switches the agent API on and off. While it is off, nothing of it is loaded and no port is open. */
export function createAgentSwitch(deps: AgentServerDeps): AgentSwitch {
  const { store, audit, now } = deps;
  const exclusive = createExclusive();
  let running: { readonly server: AgentServer; readonly settings: AgentApiSettings } | undefined;

  async function authority(): Promise<AgentApiAuthority> {
    const known = store.read("authority");
    if (known !== undefined) return known;
    const { createAgentAuthority } = await import("./client-certificates.ts");
    const created = createAgentAuthority(new Date(now()));
    store.write("authority", created);
    return created;
  }

  async function close(): Promise<void> {
    const before = running;
    running = undefined;
    await before?.server.close(drainMs);
  }

  async function serve(settings: AgentApiSettings): Promise<void> {
    const { serveAgentApi } = await import("./serve.ts");
    running = { server: await serveAgentApi(settings, await authority(), deps), settings };
  }

  async function open(settings: AgentApiSettings): Promise<void> {
    const before = running?.settings;
    if (before?.address === settings.address) return;
    // First, because the port may be the same.
    await close();
    try {
      await serve(settings);
    } catch (error) {
      if (before !== undefined) await serve(before);
      throw error;
    }
  }

  const status = (): AgentApiStatus => {
    const settings = store.read("settings");
    if (settings === undefined) return { enabled: false };
    const keys = Object.keys(store.read("defaults")?.config ?? {});
    const defaults = keys.length === 0 ? {} : { defaults: keys };
    return { enabled: true, address: settings.address, listening: running !== undefined, ...defaults };
  };

  async function change({ address, defaults }: AgentApiOrder): Promise<void> {
    if (address === "") {
      store.remove("settings");
      return close();
    }
    await open({ address });
    store.write("settings", { address });
    store.write("defaults", { address: "", config: {}, ...store.read("defaults"), ...defaults });
  }

  return {
    status,
    set: async (order, caller, signal) => {
      const changed = exclusive.run(work, signal, () => change(order));
      const details = { address: order.address === "" ? "off" : order.address };
      recordAudit(audit, caller, { action: "agent-api.set", details }, changed);
      await changed;
      return status();
    },
    credentials: async ({ name, role, "expiration-seconds": seconds }, caller) => {
      if (store.read("settings") === undefined) {
        throw new AppError("conflict", "cannot issue a certificate: the agent API is off", {
          remedy: "Run 'k8s agent-api enable'.",
        });
      }
      const { issueClientPair } = await import("./client-certificates.ts");
      const own = await authority();
      const order = { name, role, lifetimeMs: seconds * 1000 };
      const issued = (async () => issueClientPair(own, order, new Date(now())))();
      recordAudit(audit, caller, { action: "agent-api.credentials", details: { name, role } }, issued);
      const { cert, key } = await issued;
      return { certificate: cert, key, ca: own.certificate };
    },
    revoke: async (caller, signal) => {
      const revoked = exclusive.run(work, signal, async () => {
        store.remove("authority");
        const settings = running?.settings;
        await close();
        if (settings !== undefined) await serve(settings);
      });
      recordAudit(audit, caller, { action: "agent-api.revoke", details: {} }, revoked);
      await revoked;
    },
    controller: {
      name: "serve-agent-api",
      reconcile: async (signal) => {
        await exclusive.run(work, signal, async () => {
          const settings = store.read("settings");
          if (settings !== undefined) await open(settings);
        });
        return lookMs;
      },
    },
    // After a start that is under way.
    close: () => exclusive.run(work, new AbortController().signal, close),
  };
}
