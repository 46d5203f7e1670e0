import type { UserKubeconfigRequest, UserToken } from "@k8sd/api-types";
import { AppError } from "@k8sd/lib/app-error.ts";
import { second, toMs } from "@k8sd/lib/duration.ts";
import { applyDefaults } from "../../core/config/defaults.ts";
import type { Core } from "../../core/core.ts";
import { readArgs } from "../../core/host/services/read-args.ts";
import { createLedger } from "../../core/ledger/ledger.ts";
import { createLedgerStore } from "../../core/ledger/store.ts";
import { adminKubeconfig } from "../../core/node/admin-kubeconfig.ts";
import type { Actor } from "../../core/node-db/record-audit.ts";
import { type AuthTokens, createAuthTokens, type TokenFacts } from "./auth-tokens.ts";
import { type KubeconfigCluster, oidcKubeconfig, tokenKubeconfig } from "./user-kubeconfig.ts";

export type Users = ReturnType<typeof createUsers>;

const maxTtl = 10 * 365 * 86_400 * second;
const webhookArgument = "--authentication-token-webhook-config-file";

/** Kubeconfigs for people and programs. Their tokens are stored and revoked like the API's bearer tokens. */
export function createUsers(deps: Pick<Core, "audit" | "config" | "connections" | "now" | "seal" | "self">) {
  const datastore = () => deps.connections().datastore();
  const tokens = async (): Promise<AuthTokens> =>
    createAuthTokens(createLedgerStore(await datastore()), await deps.seal(), deps.now);

  function audit(action: string, { actor, source }: Actor, { id, user, groups, expires }: UserToken): void {
    const details = { source, id, username: user, groups: groups.join(", "), ...(expires && { expires }) };
    deps.audit.record({ actor, action, outcome: "ok", details });
  }

  async function cluster(requested: string): Promise<KubeconfigCluster> {
    const { clusterId } = deps.self();
    const { server, certificateAuthority } = await adminKubeconfig(deps, requested);
    return { id: clusterId, server, certificateAuthority };
  }

  async function requireOwnWebhook(): Promise<void> {
    const { kubernetes, spec } = deps.self();
    if (!kubernetes) return;
    if ((await readArgs(spec.paths, "kube-apiserver")).get(webhookArgument) === spec.paths.authTokenWebhook) return;
    throw new AppError("conflict", "cannot create a kubeconfig: kube-apiserver does not ask k8sd about tokens", {
      remedy: `Undo your change of ${webhookArgument}, or use OIDC.`,
    });
  }

  return {
    async create(request: UserKubeconfigRequest, caller: Actor, signal: AbortSignal) {
      checkRequest(request);
      await requireOwnWebhook();
      const target = await cluster(request.server);
      const user = { username: request.user, groups: [...new Set(request.groups)] };
      const { secret, facts } = await (await tokens()).issue(user, deps.now() + toMs(request.ttl), signal);
      const token = shown(facts);
      audit("auth-token.create", caller, token);
      return { kubeconfig: tokenKubeconfig(target, request.user, secret), token };
    },

    async list(signal: AbortSignal): Promise<UserToken[]> {
      const all = (await (await tokens()).list(signal)).map(shown);
      return all.sort((a, b) => a.user.localeCompare(b.user) || (a.expires ?? "").localeCompare(b.expires ?? ""));
    },

    /** Kind "not-found": no such token, which may be a typing error that leaves the access open. */
    async revoke(user: string, id: string | undefined, caller: Actor, signal: AbortSignal): Promise<UserToken[]> {
      const store = await tokens();
      const meant = (await store.list(signal)).filter((each) => each.username === user && (id ?? each.id) === each.id);
      if (meant.length === 0) {
        const what = id === undefined ? "no valid token" : `no valid token ${JSON.stringify(id)}`;
        throw new AppError("not-found", `cannot revoke: the user ${JSON.stringify(user)} has ${what}`, {
          remedy: "'k8s users list' shows the tokens. Disable users of OIDC at their provider.",
        });
      }
      for (const facts of meant) {
        await store.revokeListed(facts, signal);
        audit("auth-token.revoke", caller, shown(facts));
      }
      return meant.map(shown);
    },

    async oidcKubeconfig(server: string, signal: AbortSignal): Promise<string> {
      // The node's own copy is outdated right after 'k8s set'.
      const { oidc } = applyDefaults((await createLedger(await datastore()).config(signal)) ?? deps.self().config);
      if (oidc.issuer !== "") return oidcKubeconfig(await cluster(server), oidc);
      throw new AppError("conflict", "cannot create a kubeconfig for OIDC: the cluster has no provider", {
        remedy: "Run 'k8s set oidc.issuer=URL oidc.client-id=ID' first.",
      });
    },
  };
}

function shown({ id, username, groups, expires }: TokenFacts): UserToken {
  const end = expires === undefined ? {} : { expires: new Date(expires).toISOString() };
  return { id, user: username, groups: [...groups], ...end };
}

function checkRequest({ user, groups, ttl }: UserKubeconfigRequest): void {
  const refused = (field: string, reason: string, remedy: string): AppError =>
    new AppError("invalid", `cannot create a kubeconfig: ${reason}`, { field, remedy });
  // kube-apiserver passes names on in HTTP headers.
  const isName = (text: string): boolean => /^\P{C}{1,253}$/u.test(text) && text === text.trim();
  const rule = "Use 1 to 253 characters, without control characters or spaces at the ends.";
  if (!isName(user)) throw refused("user", `${JSON.stringify(user)} is not a user name`, rule);
  if (user.startsWith("system:")) {
    throw refused("user", 'Kubernetes reserves user names that start with "system:"', "Choose another name.");
  }
  for (const group of groups) {
    if (!isName(group)) throw refused("groups", `${JSON.stringify(group)} is not a group name`, rule);
    if (group.includes(",")) {
      throw refused("groups", `the group ${JSON.stringify(group)} contains a comma`, "Repeat --group for each group.");
    }
  }
  if (ttl < second || ttl > maxTtl) {
    throw refused("ttl", "its lifetime is not between one second and ten years", "Use one such as --expires-in 30d.");
  }
}
