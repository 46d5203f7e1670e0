import { readFile } from "node:fs/promises";
import { isDeepStrictEqual } from "node:util";
import { AppError, errorText } from "@k8sd/lib/app-error.ts";
import type { Exclusive } from "@k8sd/lib/exclusive.ts";
import { writeFileAtomic } from "@k8sd/lib/write-file.ts";
import type { NodeContext } from "../../core/node/context.ts";
import {
  authorityFile,
  certificateFile,
  filesOfPair,
  type IssuedRow,
  issuedRows,
  type RenewOptions,
  readPair,
  renewOwn,
  requestsOf,
  requestWithNewKeys,
  withoutRemoved,
  writingCertificates,
} from "../../core/node/own-certificates.ts";
import { nodeIdentityOf } from "../../core/node/pki.ts";
import type { LocalNode, Self } from "../../core/node/record.ts";
import type { Controller } from "../../core/operations/controller.ts";
import type { PeerClient } from "../../core/peers/client.ts";
import { readFacts } from "../../core/pki/certificate-facts.ts";
import type { CertificateRow } from "../../core/pki/certificate-table.ts";
import { readPrivateKey } from "../../core/pki/keys.ts";
import { lifetimeOf, renewalTime } from "../../core/pki/lifetimes.ts";
import type { SubjectAltNames } from "../../core/pki/name-encoding.ts";
import type { NodeIdentity } from "../../core/pki/node-identity.ts";
import { matchesKey } from "../../core/pki/verify.ts";
import { readCertificates } from "../../core/pki/x509.ts";
import { readClusterSecrets, shareCertificates } from "../../core/secrets/cluster-secrets.ts";
import {
  authorityNotice,
  clockNotice,
  earlyNotice,
  externalNotice,
  failureNotice,
  type PresentCertificate,
  unreadableNotice,
} from "./certificate-notices.ts";
import { requireApiServerName } from "./require-api-server-name.ts";

export interface RenewalDeps extends Pick<NodeContext, "host" | "log" | "notices" | "now" | "seal"> {
  /** Undefined before a bootstrap or join, and on a cloned machine. */
  readonly active: () => Self | undefined;
  /** True while an operation runs, which may write certificates itself. */
  readonly isBusy: () => boolean;
  /** Shared with the refresh that an administrator asks for. */
  readonly exclusive: Exclusive;
  /** Connects a worker to a control plane. */
  readonly link: () => Promise<PeerClient | undefined>;
  /** Called when k8sd's own connections have to use new certificates. */
  readonly renewed: () => void;
  /** Lifetime of renewed certificates; set only by tests. */
  readonly lifetimeMs: number | undefined;
}

interface Present extends PresentCertificate {
  /** The present one cannot be used: the clock was ahead at its issue, or a crash separated it from its key. */
  readonly broken: boolean;
  /** A new one would expire no later, because no certificate outlives its CA. */
  readonly final: boolean;
  readonly authorityStart: Date;
}

/** Compares only memory, unless the node's names changed or a certificate is due. */
const lookMs = 1_000;
/** How often the files are read, which people may replace. */
const filesMs = 60_000;
/** Between the two looks after which a missing file counts as deleted. */
const missingMs = 10_000;
/** With a wrong clock, each new certificate would cause the next, and restart kubelet. */
const distrustMs = 3_600_000;
/** An administrator replaces certificates of an external CA within this time. */
const externalMs = 60 * 86_400_000;
/** The condition that renewal keeps up. */
const condition = "CertificatesRenewed";

/**
 * Renews the node's own certificates after half of their lifetime, and kube-apiserver's for a new name. Programs read the new files
 * without a restart. Where that would be too late, apply-config.ts restarts them. A worker has no CA keys, so it asks a control plane.
 */
export function renewCertificates(deps: RenewalDeps): Controller {
  const { host, log, notices, now } = deps;
  /** When a renewal changed nothing, because the clock is wrong. */
  let distrustedAt: number | undefined;
  let written = 0;
  let missingBefore: readonly IssuedRow[] = [];
  let looked: { readonly names: NodeIdentity; readonly at: number; readonly next: number } | undefined;

  async function readOne(node: LocalNode, row: IssuedRow): Promise<Present | undefined> {
    const pair = await readPair(node, row);
    if (pair === undefined) return undefined;
    const ca = authorityFile(node, row.issuer);
    const [authority] = readCertificates(await readFile(ca, "utf8"), ca);
    const [certificate] = readCertificates(pair.certificate, row.name);
    const facts = readFacts(pair.certificate, row.name);
    // A clock from before the CA is wrong, so it tells nothing about the certificate.
    const isFuture = facts.notBefore.getTime() > now() && authority.validFromDate.getTime() <= now();
    const broken = isFuture || !matchesKey(certificate, readPrivateKey(pair.key, `${row.name}-key`));
    const { validFromDate: authorityStart, validToDate: authorityEnd } = authority;
    return { row, facts, broken, final: authorityEnd <= facts.notAfter, authorityStart };
  }

  /** One unreadable file does not keep the others from being renewed. */
  async function readPresent(node: LocalNode) {
    const present: Present[] = [];
    const problems: string[] = [];
    const missing: IssuedRow[] = [];
    for (const row of issuedRows(node)) {
      try {
        const found = await readOne(node, row);
        if (found !== undefined) present.push(found);
        else missing.push(row);
      } catch (error) {
        problems.push(`${certificateFile(node, row, "crt")}: ${errorText(error)}`);
      }
    }
    problems.push(
      ...missing.map(
        (row) => `${certificateFile(node, row, "crt")}: it or its key is missing, until k8sd can issue both again`,
      ),
    );
    return { present, problems, missing };
  }

  function isDue(node: LocalNode, { facts, broken }: Present): boolean {
    const { lifetimeMs } = deps;
    if (broken || (lifetimeMs !== undefined && lifetimeOf(facts) > 2 * lifetimeMs)) return true;
    return renewalTime(facts, spreadOf(node)).getTime() <= now();
  }

  /** @returns certificates whose CA key the cluster does not have */
  async function renewOnControlPlane(node: LocalNode, due: readonly Present[]): Promise<readonly Present[]> {
    if (due.length === 0) return [];
    const foreign = await issue(node, { rows: due.map(({ row }) => row) });
    return due.filter(({ row }) => foreign.includes(row));
  }

  /** @returns certificates whose CA key the cluster does not have */
  async function renewOnWorker(
    node: LocalNode,
    due: readonly Present[],
    signal: AbortSignal,
  ): Promise<readonly Present[]> {
    if (due.length === 0) return [];
    const rows = due.map(({ row }) => row);
    const pki = await askControlPlane(await requestsOf(node, rows), signal);
    const renewed = rows.filter(({ name }) => pki[`${name}-crt`] !== undefined);
    for (const row of renewed) {
      const files = await filesOfPair(
        node,
        row,
        { certificate: pki[`${row.name}-crt`] ?? "" },
        { now: new Date(now()) },
      );
      for (const file of files) await writeFileAtomic(file);
    }
    report(renewed.map(({ name }) => name));
    return due.filter(({ row }) => !renewed.includes(row));
  }

  /** Issues deleted certificates again, as far as the cluster has the keys of their CAs. */
  async function replaceDeleted(node: LocalNode, rows: readonly IssuedRow[], signal: AbortSignal): Promise<void> {
    if (node.spec.role !== "worker") {
      await issue(node, { rows, newKeys: true });
      return;
    }
    const sign = (requests: Record<string, string>) => askControlPlane(requests, signal);
    const { files, foreign } = await requestWithNewKeys(node, rows, sign, new Date(now()));
    for (const file of files) await writeFileAtomic(file);
    report(rows.filter((row) => !foreign.includes(row)).map(({ name }) => name));
  }

  async function askControlPlane(requests: Record<string, string>, signal: AbortSignal) {
    const link = await deps.link();
    if (link === undefined) throw new AppError("unavailable", "cannot ask for certificates: no control plane is known");
    return (await link.ask("renewMember", { requests }, signal)).pki;
  }

  /** @returns certificates whose CA key the cluster does not have */
  async function issue(node: LocalNode, options: RenewOptions): Promise<readonly IssuedRow[]> {
    const seal = await deps.seal();
    const secrets = await readClusterSecrets(host.paths, seal);
    const { lifetimeMs } = deps;
    const { files, pki, foreign } = await renewOwn(node, secrets, new Date(now()), {
      ...options,
      lifetimeMs,
      keepsNames: true,
    });
    for (const file of files) await writeFileAtomic(file);
    await shareCertificates(host.paths, seal, pki);
    report(Object.keys(pki));
    return foreign;
  }

  function report(certificates: readonly string[]): void {
    if (certificates.length === 0) return;
    written += 1;
    log.info({ certificates }, "Renewed certificates");
    deps.renewed();
  }

  /** A worker gets the names that the cluster has recorded, when its address changes. */
  function hasOtherNames(node: LocalNode, { row, facts }: Present): boolean {
    if (row.name !== "apiserver") return false;
    const own = row.names(nodeIdentityOf(node), node.spec.role);
    const kept = withoutRemoved(node, facts);
    return (
      !includesAll(facts, own) || !includesAll({ dns: [...own.dns, ...kept.dns], ip: [...own.ip, ...kept.ip] }, facts)
    );
  }

  const isDistrusted = (): boolean => distrustedAt !== undefined && performance.now() - distrustedAt < distrustMs;

  /** @returns due certificates that k8sd cannot renew */
  async function renew(
    node: LocalNode,
    { present, problems }: Awaited<ReturnType<typeof readPresent>>,
    signal: AbortSignal,
  ): Promise<readonly CertificateRow[]> {
    const due = present.filter((each) => isDue(node, each));
    const final = due.filter((each) => each.final && !each.broken);
    const useful = present.filter(
      (each) => hasOtherNames(node, each) || (due.includes(each) && !final.includes(each) && !isDistrusted()),
    );
    const isWorker = node.spec.role === "worker";
    const foreign = await (isWorker ? renewOnWorker(node, useful, signal) : renewOnControlPlane(node, useful));
    // One that only has other names works.
    const external = foreign.filter((each) => due.includes(each));
    const ending = external.filter(({ facts }) => facts.notAfter.getTime() - now() < externalMs);
    const early = present.find(({ authorityStart }) => authorityStart.getTime() > now());
    if (early !== undefined) notices.set(condition, earlyNotice(now(), early.authorityStart));
    else if (ending.length > 0) notices.set(condition, externalNotice(ending, now()));
    else if (final.length > 0) notices.set(condition, authorityNotice(final, now()));
    else notices.set(condition, problems.length > 0 ? unreadableNotice(problems) : undefined);
    return [...external, ...final].map(({ row }) => row);
  }

  async function look(node: LocalNode, names: NodeIdentity, signal: AbortSignal): Promise<void> {
    const begun = performance.now();
    const writtenBefore = written;
    await requireApiServerName(node);
    let found = await readPresent(node);
    // Only at the second look, because a person or an interrupted operation may be replacing the files.
    const deleted = found.missing.filter((row) => missingBefore.includes(row));
    const isNewlyMissing = deleted.length < found.missing.length;
    if (deleted.length > 0) {
      // The notice names them after a failure, and the others are renewed all the same.
      await replaceDeleted(node, deleted, signal).catch((error: unknown) => {
        signal.throwIfAborted();
        log.warn({ error: errorText(error) }, "Cannot issue deleted certificates again");
      });
      found = await readPresent(node);
    }
    missingBefore = found.missing;
    let lasting: readonly CertificateRow[];
    try {
      lasting = await renew(node, found, signal);
    } catch (error) {
      signal.throwIfAborted();
      notices.set(condition, failureNotice(found.present, error, now()));
      throw error;
    }
    const { present } = written === writtenBefore ? found : await readPresent(node);
    const renewable = present.filter(({ row }) => !lasting.includes(row));
    const nextOf = ({ facts, authorityStart }: Present): number =>
      authorityStart.getTime() > now() ? authorityStart.getTime() : renewalTime(facts, spreadOf(node)).getTime();
    const next = Math.min(...renewable.map(nextOf), ...(isNewlyMissing ? [now() + missingMs] : []));
    const tookMs = performance.now() - begun;
    if (renewable.some((each) => isDue(node, each) && tookMs < lifetimeOf(each.facts) / 10)) {
      if (!isDistrusted()) distrustedAt = performance.now();
      notices.set(condition, clockNotice(now()));
    } else {
      distrustedAt = undefined;
    }
    looked = { names, at: performance.now(), next };
  }

  return {
    name: "renew-certificates",
    reconcile: async (signal) => {
      const self = deps.active();
      if (self === undefined || deps.isBusy()) return lookMs;
      const { node } = self;
      const names = nodeIdentityOf(node);
      if (
        looked !== undefined &&
        isDeepStrictEqual(names, looked.names) &&
        (now() < looked.next || distrustedAt !== undefined)
      ) {
        if (performance.now() - looked.at < filesMs) return lookMs;
      }
      await deps.exclusive.run(writingCertificates, signal, () => look(node, names, signal));
      return lookMs;
    },
  };
}

const includesAll = (has: SubjectAltNames, wanted: SubjectAltNames): boolean =>
  wanted.dns.every((name) => has.dns.includes(name)) && wanted.ip.every((ip) => has.ip.includes(ip));

/** From 0 to 1, different for each node. The ID is derived from a hash. */
function spreadOf({ nodeId }: Pick<LocalNode, "nodeId">): number {
  return Number.parseInt(nodeId.slice(0, 8), 16) / 0xffffffff;
}
