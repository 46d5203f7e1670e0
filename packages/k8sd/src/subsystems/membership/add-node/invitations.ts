import { randomBytes } from "node:crypto";
import { readFile } from "node:fs/promises";
import type { InvitationRequest, InvitationResponse } from "@k8sd/api-types";
import { hostPort } from "@k8sd/lib/address.ts";
import { AppError } from "@k8sd/lib/app-error.ts";
import { toMs } from "@k8sd/lib/duration.ts";
import { createExclusive } from "@k8sd/lib/exclusive.ts";
import { proveToken, tokenHash, tokenPattern } from "@k8sd/lib/token-proof.ts";
import { usableAddresses } from "../../../core/config/choose-node-address.ts";
import { cleanHostname } from "../../../core/config/hostname.ts";
import { listenTls, type TlsListener } from "../../../core/http/listeners.ts";
import { decodeJoinToken } from "../../../core/ledger/join-token.ts";
import { hostsOf } from "../../../core/ledger/member-addresses.ts";
import { hashOfSecret, idOfHash } from "../../../core/ledger/token-rules.ts";
import type { NodeContext } from "../../../core/node/context.ts";
import { type Actor, recordAudit } from "../../../core/node-db/record-audit.ts";
import type { Controller } from "../../../core/operations/controller.ts";
import { constantTimeEqual, fingerprint } from "../../../core/pki/fingerprint.ts";
import { createThrottle, defaultThrottle } from "../tokens/throttle.ts";
import type { TokenService } from "../tokens/token-service.ts";
import { createInvitationRest, type Guest, type Welcome } from "./rest.ts";
import type { Invitation, InvitationStore } from "./store.ts";

export interface InvitationsDeps extends Pick<NodeContext, "host" | "identity" | "member" | "audit" | "log" | "now"> {
  readonly store: InvitationStore;
  readonly joinTokens: Pick<TokenService, "create" | "list" | "revokeInvited">;
}

export interface Invitations {
  /** Creates a token of `k8s add-node`, and opens the port that accepts it. */
  create(request: InvitationRequest, caller: Actor, signal: AbortSignal): Promise<InvitationResponse>;
  /** Makes all of these tokens invalid, with the join tokens that machines got for them, and closes their port. */
  revoke(caller: Actor, signal: AbortSignal): Promise<void>;
  /** Keeps the port open only as long as a token is valid, also after a restart. */
  readonly controller: Controller;
  close(): Promise<void>;
}

const singleUseMs = 86_400_000;
/** A join may wait for other joins and for the move to etcd. */
const joinTokenMs = 3_600_000;
const checkLength = 12;
const drainMs = 2_000;
/** Closes the port soon after a join. Without a token, this is a look at an empty table. */
const lookMs = 5_000;
/** Runs everything that changes the tokens or the port one after the other. */
const work = "invitations";

/** The way in which nodes join MicroK8s: a short token is exchanged for a join token on a port of its own. */
export function createInvitations(deps: InvitationsDeps): Invitations {
  const { host, identity, member, store, joinTokens, audit, log, now } = deps;
  const exclusive = createExclusive();
  const throttle = createThrottle(defaultThrottle, () => performance.now());
  const listeners = new Map<number, TlsListener>();
  /** Closed ports that still answer requests. These may wait for the turn of `work`, so nothing waits for them in its own. */
  const ending = new Set<Promise<void>>();
  const closing = new AbortController();

  async function open(port: number): Promise<void> {
    if (listeners.has(port)) return;
    const { clusterCert, clusterKey } = host.paths;
    const [cert, key] = await Promise.all([readFile(clusterCert, "utf8"), readFile(clusterKey, "utf8")]);
    const certificate = fingerprint(cert);
    const rest = createInvitationRest({
      welcome: (guest, signal) => exclusive.run(work, signal, () => welcome(guest, certificate, signal)),
      log,
      closing: closing.signal,
    });
    listeners.set(port, await listenTls({ host: "", port, cert, key }, rest));
    log.info({ port }, "Listening for nodes with a token of 'k8s add-node'");
  }

  function closeExcept(ports: ReadonlySet<number>): void {
    for (const [port, listener] of listeners) {
      if (ports.has(port)) continue;
      listeners.delete(port);
      const ended: Promise<void> = listener.close(drainMs).finally(() => ending.delete(ended));
      ending.add(ended);
      log.info({ port }, "Closed the port for nodes with a token of 'k8s add-node'");
    }
  }

  /**
   * The node has joined, or its join token was revoked. When that has expired, the node can get another one. Unknown while the
   * datastore does not answer.
   */
  async function isSpent({ guest }: Invitation, signal: AbortSignal): Promise<boolean> {
    if (guest === undefined) return false;
    const issued = (await joinTokens.list(signal)).find(({ id }) => id === guest.joinToken);
    return issued === undefined || issued.state === "used-up" || issued.state === "revoked";
  }

  const isCurrent = ({ clusterId, expiresAt }: Invitation): boolean =>
    clusterId === identity.read()?.clusterId && expiresAt > now();

  const presentCertificate = async (): Promise<string> => fingerprint(await readFile(host.paths.clusterCert, "utf8"));

  /** Ends the tokens from before a replacement of the CAs, because a stolen control plane may have the same ones. */
  async function endOutdated(): Promise<void> {
    for (const invitation of store.list().filter(isCurrent)) {
      const certificate = await presentCertificate();
      if (invitation.certificate === undefined) store.write({ ...invitation, certificate });
      else if (invitation.certificate !== certificate) {
        store.remove(invitation.hash);
        closeExcept(new Set());
      }
    }
  }

  function isKnownTo({ name, role, token, proof }: Guest, { hash }: Invitation, certificate: string): boolean {
    if (token !== "") return constantTimeEqual(tokenHash(token), hash);
    return constantTimeEqual(proof, proveToken(hash, certificate, ["join", name, role]));
  }

  async function welcome(guest: Guest, certificate: string, signal: AbortSignal): Promise<Welcome> {
    const { role, source } = guest;
    const waitMs = throttle.wait(source);
    if (waitMs > 0) {
      throw new AppError("unauthorized", `too many invalid tokens from ${source}`, {
        remedy: `Try again in ${Math.ceil(waitMs / 1_000)} s.`,
      });
    }
    await endOutdated();
    const found = store.list().find((each) => isCurrent(each) && isKnownTo(guest, each, certificate));
    if (found === undefined) {
      throttle.failed(source);
      audit.record({ actor: "unknown", action: "invitation.use", outcome: "no such token", details: { source } });
      throw invalidToken();
    }
    if (found.workersOnly && role !== "worker") {
      audit.record({ actor: "unknown", action: "invitation.use", outcome: "only for workers", details: { source } });
      throw new AppError("unauthorized", "this token is only for workers", {
        remedy: "Join with --worker, or create another token with 'k8s add-node' on a control plane.",
      });
    }
    const name = cleanHostname(guest.name);
    // A node whose join has failed may try again.
    const isOther = found.guest !== undefined && (found.guest.name !== name || found.guest.role !== role);
    if (isOther || (await isSpent(found, signal))) throw invalidToken();
    const order = { role, name, ttlMs: joinTokenMs, uses: 1, cidrs: [], invitedBy: member().id };
    const joinToken = await joinTokens.create(order, { actor: "add-node", source }, signal);
    if (!found.reusable) {
      const id = idOfHash(hashOfSecret(decodeJoinToken(joinToken).secret));
      store.write({ ...found, guest: { name, role, joinToken: id } });
    }
    return { join_token: joinToken, proof: proveToken(found.hash, certificate, ["joined", joinToken]) };
  }

  async function create(request: InvitationRequest): Promise<InvitationResponse> {
    const { port, ttl } = request;
    const token = request.token || randomBytes(16).toString("hex");
    if (!tokenPattern.test(token)) {
      throw new AppError("invalid", "cannot use this token: it needs 32 to 256 characters without spaces and slashes", {
        field: "token",
        remedy: "Leave it out for a random one.",
      });
    }
    const { clusterId, node } = member();
    await endOutdated();
    await open(port);
    const certificate = await presentCertificate();
    const expiresAt = now() + (ttl === 0 ? singleUseMs : toMs(ttl));
    const invitation = { hash: tokenHash(token), clusterId, certificate, port, reusable: ttl > 0, expiresAt };
    store.write(request["workers-only"] ? { ...invitation, workersOnly: true } : invitation);
    const addresses = new Set([
      ...hostsOf(node.spec),
      ...usableAddresses(host.interfaces()).map(({ address }) => address),
    ]);
    return {
      token,
      check: certificate.slice(0, checkLength),
      addresses: [...addresses].map((address) => hostPort(address, port)),
    };
  }

  async function reconcile(signal: AbortSignal): Promise<number> {
    await endOutdated();
    const valid: Invitation[] = [];
    for (const invitation of store.list()) {
      // The port stays open while the datastore does not answer, until the token expires.
      const isOver = !isCurrent(invitation) || (await isSpent(invitation, signal).catch(() => false));
      if (isOver) store.remove(invitation.hash);
      else valid.push(invitation);
    }
    const ports = new Set(valid.map(({ port }) => port));
    closeExcept(ports);
    for (const port of ports) await open(port);
    return lookMs;
  }

  return {
    create: async (request, caller, signal) => {
      const created = exclusive.run(work, signal, () => create(request));
      const details = {
        port: request.port,
        "ttl-seconds": toMs(request.ttl) / 1000,
        ...(request["workers-only"] ? { role: "worker" } : {}),
      };
      recordAudit(audit, caller, { action: "invitation.create", details }, created);
      return created;
    },
    revoke: async (caller, signal) => {
      const revoked = exclusive.run(work, signal, async () => {
        for (const { hash } of store.list()) store.remove(hash);
        closeExcept(new Set());
        await joinTokens.revokeInvited(member().id, caller, signal);
      });
      recordAudit(audit, caller, { action: "invitation.revoke", details: {} }, revoked);
      await revoked;
    },
    controller: {
      name: "serve-invitations",
      reconcile: (signal) => exclusive.run(work, signal, () => reconcile(signal)),
    },
    close: async () => {
      closing.abort();
      await exclusive.run(work, new AbortController().signal, async () => closeExcept(new Set()));
      await Promise.all(ending);
    },
  };
}

function invalidToken(): AppError {
  return new AppError("unauthorized", "invalid token", {
    remedy: "Create a new one with 'k8s add-node' on a control plane.",
  });
}
