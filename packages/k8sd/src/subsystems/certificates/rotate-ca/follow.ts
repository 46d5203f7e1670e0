import { readFile } from "node:fs/promises";
import { isDeepStrictEqual } from "node:util";
import type { MemberAuthorities } from "@k8sd/api-types";
import { AppError, isKind } from "@k8sd/lib/app-error.ts";
import type { Exclusive } from "@k8sd/lib/exclusive.ts";
import { writeFileAtomic } from "@k8sd/lib/write-file.ts";
import type { Caller } from "../../../core/http/endpoint.ts";
import type { MemberRuntime, NodeContext } from "../../../core/node/context.ts";
import { nodeIdOf } from "../../../core/node/key.ts";
import type { Notice } from "../../../core/node/notices.ts";
import { filesOfPair, type IssuedRow, renewOwn, writingCertificates } from "../../../core/node/own-certificates.ts";
import { nodeIdentityOf, separateSigner } from "../../../core/node/pki.ts";
import type { LocalNode } from "../../../core/node/record.ts";
import { rowsToReplace, runsWithFiles, writeRotated, writeSigners } from "../../../core/node/rotated-files.ts";
import { findServiceChanges } from "../../../core/node/service-changes.ts";
import { changeNode } from "../../../core/node/spec.ts";
import type { PeerClient } from "../../../core/peers/client.ts";
import type { Roster } from "../../../core/peers/roster.ts";
import { serverNameFor, withApiPair } from "../../../core/pki/api-certificate.ts";
import { createCsr } from "../../../core/pki/csr.ts";
import { fingerprint } from "../../../core/pki/fingerprint.ts";
import { generateKey, privateKeyPem } from "../../../core/pki/keys.ts";
import { noNames } from "../../../core/pki/name-encoding.ts";
import type { SuppliedPki } from "../../../core/pki/supplied.ts";
import { isIssuedBy } from "../../../core/pki/verify.ts";
import { withChain } from "../../../core/pki/with-chain.ts";
import { readCertificates } from "../../../core/pki/x509.ts";
import {
  changeClusterSecrets,
  presentOf,
  readClusterSecrets,
  shareCertificates,
} from "../../../core/secrets/cluster-secrets.ts";
import { secretsOf } from "../../../core/secrets/rotated-secrets.ts";
import type { AuthorityRotationControl, CurrentRotation } from "./rotation.ts";

export interface FollowDeps
  extends Pick<NodeContext, "host" | "identity" | "isBusy" | "log" | "member" | "notices" | "now" | "seal"> {
  readonly rotation: Pick<AuthorityRotationControl, "current" | "advance" | "complete">;
  readonly roster: Pick<Roster, "members">;
  /** Shared with everything else that writes certificates. */
  readonly exclusive: Exclusive;
  /** Connects a worker to a control plane. */
  readonly link: () => Promise<PeerClient | undefined>;
  /** Called when k8sd's own connections have to use new certificates. */
  readonly renewed: () => void;
  readonly runtime: Pick<MemberRuntime, "reload">;
}

const oldAreValid: Notice = {
  reason: "NotFinished",
  message: "all nodes use the new CAs, and the old ones are still valid. End them with 'k8s certs rotate --finish'",
  harmless: true,
};

/** Applies the phases of a replacement of the CAs to this node. */
export function createRotationFollower(deps: FollowDeps) {
  const { host, identity, log } = deps;
  /** The last phase that this node has completed in a membership, since the start of k8sd: somebody may restore old files. */
  let last: { readonly phase: string; readonly membership: string } | undefined;
  const membership = (): string => {
    const { node } = deps.member();
    return `${node.clusterId}/${node.nodeId}/${node.incarnation ?? 1}`;
  };
  const lastCompleted = (): string => (last?.membership === membership() ? last.phase : "");

  /**
   * Makes this node accept only this certificate of k8sd's API. A control plane shows a certificate only when it is its present or an
   * earlier one, so its response never leads back to an earlier one.
   * @returns true when this node had pinned another one
   */
  function pin(pinned: string | undefined): boolean {
    const self = deps.member();
    const { via } = self.node;
    if (pinned === undefined || via === undefined || via.fingerprint === pinned) return false;
    // An operation would write the record that it began with.
    if (deps.isBusy()) return true;
    identity.commit({ ...self, node: changeNode(self.node, { via: { ...via, fingerprint: pinned } }) }, deps.now());
    log.info({ fingerprint: pinned }, "Pinned another API certificate");
    return true;
  }

  /** @returns true when the node's programs use these secrets alone. Can be repeated after a crash at any point. */
  async function apply(
    secrets: SuppliedPki,
    issue: (node: LocalNode, rows: readonly IssuedRow[]) => Promise<void>,
    signal: AbortSignal,
  ): Promise<boolean> {
    // Operations write certificates too.
    if (deps.isBusy()) return false;
    return deps.exclusive.run(writingCertificates, signal, async () => {
      const { node } = deps.member();
      const wrote = await writeRotated(node, secrets);
      const rows = await rowsToReplace(node, secrets);
      if (rows.length > 0) await issue(node, rows);
      if (wrote || rows.length > 0) {
        log.info({ certificates: rows.map(({ name }) => name) }, "Using other CAs");
        deps.renewed();
        return false;
      }
      return runsWithFiles(node, host, signal);
    });
  }

  /**
   * kube-controller-manager signs with one certificate, and ends when it starts with several. So it has that one in a file of its own
   * before the others are written.
   */
  async function signsAlone(secrets: SuppliedPki): Promise<boolean> {
    const self = deps.member();
    if (separateSigner(secrets).separate === undefined) return true;
    if (!self.node.signing.separate) {
      await writeSigners(self.node, secrets);
      const signing = { ...self.node.signing, separate: true };
      identity.commit({ ...self, node: changeNode(self.node, { signing }) }, deps.now());
      return false;
    }
    const changes = await findServiceChanges(self.node, self.node, host.services.files);
    return !changes.some(({ service, action }) => service === "kube-controller-manager" && action === "update");
  }

  async function applyOnControlPlane({ record, secrets: all }: CurrentRotation, signal: AbortSignal): Promise<boolean> {
    const ofPhase = secretsOf(record.value.phase, all);
    if (deps.isBusy() || !(await signsAlone(ofPhase))) return false;
    const seal = await deps.seal();
    // Before the files: certificates that are issued from now on have to be of the present CAs.
    const known = await readClusterSecrets(host.paths, seal);
    const secrets = { ...ofPhase, ...(all.api && withApiPair(known, all.api)) };
    if (!isDeepStrictEqual({ ...known, ...secrets }, known))
      await changeClusterSecrets(host.paths, seal, (latest) => ({ ...latest, ...secrets }));
    const isApplied = await apply(
      secrets,
      async (node, rows) => {
        const { files, pki } = await renewOwn(node, { ...known, ...secrets }, new Date(deps.now()), {
          // kubelet gives Pods new tokens after a restart.
          rows,
          newKeys: true,
          restart: true,
          keepsNames: true,
        });
        for (const file of files) await writeFileAtomic(file);
        await shareCertificates(host.paths, seal, pki);
      },
      signal,
    );
    if (all.api === undefined) return isApplied;
    await deps.runtime.reload();
    return !pin(fingerprint(all.api.certificate)) && isApplied;
  }

  async function issueOnWorker(
    link: PeerClient,
    node: LocalNode,
    rows: readonly IssuedRow[],
    secrets: SuppliedPki,
    signal: AbortSignal,
  ): Promise<void> {
    const of = nodeIdentityOf(node);
    const keys = new Map(rows.map((row) => [row, generateKey()]));
    const requests = Object.fromEntries(
      [...keys].map(([row, key]) => [row.name, createCsr(row.subject(of), noNames, key)]),
    );
    const { pki } = await link.ask("renewMember", { requests }, signal);
    for (const [row, key] of keys) {
      const issued = pki[`${row.name}-crt`];
      const [leaf] = issued === undefined ? [] : readCertificates(issued, row.name);
      const [signer] = readCertificates(secrets[`${row.issuer}-crt`] ?? "", `${row.issuer}-crt`);
      // The control plane that answered may still sign with another CA. Another try gets there.
      if (leaf === undefined || !isIssuedBy(leaf, signer)) continue;
      const certificate = withChain(leaf.toString(), row, secrets);
      const files = await filesOfPair(
        node,
        row,
        { certificate, key: privateKeyPem(key) },
        { now: new Date(deps.now()), restart: true },
      );
      for (const file of files) await writeFileAtomic(file);
    }
  }

  return {
    /** @returns true while the cluster replaces its CAs */
    async onControlPlane(signal: AbortSignal): Promise<boolean> {
      const current = await deps.rotation.current(signal);
      if (current === undefined) return false;
      const { id, phase, completedAt } = current.record.value;
      deps.notices.set("OldCasEnded", phase === "issue" && completedAt !== undefined ? oldAreValid : undefined);
      const { nodeId } = deps.member().node;
      if (lastCompleted() !== id && (await applyOnControlPlane(current, signal))) {
        await deps.rotation.complete({ nodeId, phase: id, followsApiKey: true }, signal);
        last = { phase: id, membership: membership() };
      }
      await deps.rotation.advance(current, signal);
      return phase !== "done" || completedAt === undefined || lastCompleted() !== id;
    },

    /** @returns true while the cluster replaces its CAs */
    async onWorker(signal: AbortSignal): Promise<boolean> {
      const link = await deps.link();
      if (link === undefined) return false;
      const ask = () => link.ask("memberAuthorities", { completed: lastCompleted() }, signal);
      const answer = await ask().catch((error: unknown) => {
        // The control plane is not upgraded yet.
        if (isKind(error, "not-found")) return undefined;
        throw error;
      });
      if (pin(answer?.["api-fingerprint"])) return true;
      if (answer?.phase === undefined) return false;
      if (lastCompleted() === answer.phase) return answer.changing;
      if (!(await apply(answer.pki, (node, rows) => issueOnWorker(link, node, rows, answer.pki, signal), signal)))
        return true;
      last = { phase: answer.phase, membership: membership() };
      return (await ask()).changing;
    },

    /** Tells a worker, which proved its key, the present CAs and the certificate to pin. */
    async forWorker(
      { completed: phase }: { readonly completed: string },
      { key, serverName }: Pick<Caller, "key" | "serverName">,
      signal: AbortSignal,
    ): Promise<MemberAuthorities> {
      const id = key === undefined ? undefined : nodeIdOf(key);
      const worker = deps.roster.members().find((each) => each.id === id && each.publicKeyFingerprint === key);
      if (worker?.role !== "worker" || worker.state !== "active") {
        throw new AppError("forbidden", "cannot tell the CAs: the caller is not a worker of this cluster");
      }
      const current = await deps.rotation.current(signal);
      const present = fingerprint(await readFile(host.paths.clusterCert, "utf8"));
      if (current === undefined) return { changing: false, pki: {}, "api-fingerprint": present };
      const { record, secrets } = current;
      // Workers change to a new certificate when all control planes have it.
      const isEarly = secrets.api !== undefined && !record.value.isPublished;
      // Earlier releases send no server name, and get the present certificate.
      const hasPinned = !isEarly && (serverName ?? serverNameFor(present)) === serverNameFor(present);
      if (phase === record.value.id && hasPinned) {
        await deps.rotation.complete({ nodeId: worker.id, phase, followsApiKey: serverName !== undefined }, signal);
      }
      const { "ca-crt": ca, "client-ca-crt": clientCa, "ca-cross-crt": cross } = secretsOf(record.value.phase, secrets);
      return {
        phase: record.value.id,
        changing: record.value.phase !== "done" || record.value.completedAt === undefined,
        pki: presentOf({ "ca-crt": ca, "client-ca-crt": clientCa, "ca-cross-crt": cross }),
        ...(isEarly ? {} : { "api-fingerprint": present }),
      };
    },
  };
}
