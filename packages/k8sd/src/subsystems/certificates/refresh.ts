import { randomBytes } from "node:crypto";
import { readFile } from "node:fs/promises";
import type {
  CertificateRequest,
  CertificateRequestResponse,
  RefreshCertificatesPlanRequest,
  RefreshCertificatesPlanResponse,
  RefreshCertificatesRunRequest,
  RefreshCertificatesRunResponse,
  RefreshCertificatesUpdateRequest,
} from "@k8sd/api-types";
import { AppError, errorReport } from "@k8sd/lib/app-error.ts";
import type { Exclusive } from "@k8sd/lib/exclusive.ts";
import { isLoopback } from "@k8sd/lib/ip.ts";
import { poll } from "@k8sd/lib/wait.ts";
import { type FileSpec, writeFileAtomic } from "@k8sd/lib/write-file.ts";
import { createLedger } from "../../core/ledger/ledger.ts";
import type { NodeContext } from "../../core/node/context.ts";
import {
  authorityFile,
  certificateFile,
  filesOfPair,
  type IssuedRow,
  issuedRows,
  keptNames,
  readPair,
  renewOwn,
  requestWithNewKeys,
  writingCertificates,
} from "../../core/node/own-certificates.ts";
import { nodeIdentityOf } from "../../core/node/pki.ts";
import type { LocalNode } from "../../core/node/record.ts";
import { type Actor, recordAudit } from "../../core/node-db/record-audit.ts";
import type { PeerClient } from "../../core/peers/client.ts";
import { readFacts } from "../../core/pki/certificate-facts.ts";
import { certificateRow, shownName } from "../../core/pki/certificate-table.ts";
import { createCsr } from "../../core/pki/csr.ts";
import { readPrivateKey } from "../../core/pki/keys.ts";
import { readSans, type SubjectAltNames } from "../../core/pki/name-encoding.ts";
import { checkPair, type SuppliedPki } from "../../core/pki/supplied.ts";
import { matchesKey } from "../../core/pki/verify.ts";
import { readCertificates } from "../../core/pki/x509.ts";
import { readClusterSecrets, shareCertificates } from "../../core/secrets/cluster-secrets.ts";
import { withLatestNames } from "./latest-names.ts";
import { requestedLifetime } from "./requested-lifetime.ts";

export interface RefreshDeps
  extends Pick<NodeContext, "audit" | "connections" | "host" | "isBusy" | "member" | "now" | "seal"> {
  /** Shared with the renewal that runs by itself. */
  readonly exclusive: Exclusive;
  /** Connects a worker to a control plane. */
  readonly link: () => Promise<PeerClient | undefined>;
  /** Called when k8sd's own connections have to use new certificates. */
  readonly renewed: () => void;
}

export interface RefreshOptions {
  readonly requestId: string;
  readonly caller: Actor;
  readonly signal: AbortSignal;
}

/** Below the deadline of a request. */
const idleMs = 50_000;

/**
 * Replaces certificates of this node when an administrator asks for it. Programs read the new files, or are restarted by
 * configuration/apply/apply-config.ts.
 */
export function createRefresh(deps: RefreshDeps) {
  const { host, now } = deps;

  /** Operations write certificates too, and restart services after an earlier refresh. */
  async function whenIdle<T>(signal: AbortSignal, work: () => Promise<T>): Promise<T> {
    await poll(async () => !deps.isBusy() || undefined, {
      what: "refresh the certificates while another operation is running on this node",
      deadlineMs: idleMs,
      signal,
      remedy: "Try again when it has ended.",
    });
    return deps.exclusive.run(writingCertificates, signal, work);
  }

  async function refreshControlPlane(
    node: LocalNode,
    rows: readonly IssuedRow[],
    request: RefreshCertificatesRunRequest,
    { requestId, signal }: RefreshOptions,
  ): Promise<SuppliedPki> {
    const lifetimeMs = requestedLifetime(request["expiration-seconds"], now());
    const names = flat(readSans(request["extra-sans"] ?? [], "extra-sans"));
    const secrets = await readClusterSecrets(host.paths, await deps.seal());
    const external = rows.filter(({ issuer }) => !secrets[`${issuer}-key`]);
    if (external.length > 0) throw withoutAuthority(external);
    const removed = flat(readSans(request["removed-sans"] ?? [], "removed-sans"));
    if (removed.length > 0) await refuseUnknownNames(await withLatestNames(node, deps, signal), removed);
    if (names.length + removed.length > 0) await changeNames({ names, removed }, requestId, signal);
    const latest = await withLatestNames(node, deps, signal);
    const { files, pki } = await renewOwn(latest, secrets, new Date(now()), {
      rows,
      lifetimeMs,
      newKeys: true,
      keepsNames: true,
    });
    await write(files, pki);
    return pki;
  }

  /** Every control plane renews the certificate of its API server for these names (renew-certificates.ts). */
  async function changeNames(
    { names, removed }: { readonly names: readonly string[]; readonly removed: readonly string[] },
    requestId: string,
    signal: AbortSignal,
  ): Promise<void> {
    const ledger = createLedger(await deps.connections().datastore());
    const change = (known: readonly string[] = [], more: readonly string[], fewer: readonly string[]) =>
      [...new Set([...flat(readSans(known, "extra-sans")), ...more])].filter((name) => !fewer.includes(name));
    await ledger.changeConfig(
      {
        id: `${requestId}/extra-sans`,
        next: (config) => {
          const { "extra-sans": extra, "removed-sans": gone } = config.apiserver;
          const apiserver = { ...config.apiserver, "extra-sans": change(extra, names, removed) };
          const all = change(gone, removed, names);
          return {
            ...config,
            apiserver: all.length === 0 && gone === undefined ? apiserver : { ...apiserver, "removed-sans": all },
          };
        },
      },
      signal,
    );
  }

  async function refreshWorker(
    node: LocalNode,
    rows: readonly IssuedRow[],
    request: RefreshCertificatesRunRequest,
    signal: AbortSignal,
  ): Promise<SuppliedPki> {
    requestedLifetime(request["expiration-seconds"], now());
    refuseForeignNames(node, [...(request["extra-sans"] ?? []), ...(request["removed-sans"] ?? [])]);
    const link = await deps.link();
    if (link === undefined) throw new AppError("unavailable", "cannot ask for certificates: no control plane is known");
    const sign = async (requests: Record<string, string>) =>
      (await link.ask("renewMember", { requests, "expiration-seconds": request["expiration-seconds"] }, signal)).pki;
    const { files, pki, foreign } = await requestWithNewKeys(node, rows, sign, new Date(now()));
    if (foreign.length > 0) throw withoutAuthority(foreign);
    await write(files, {});
    return pki;
  }

  async function write(files: readonly FileSpec[], pki: SuppliedPki): Promise<void> {
    for (const file of files) await writeFileAtomic(file);
    await shareCertificates(host.paths, await deps.seal(), pki);
    deps.renewed();
  }

  return {
    /** A worker's certificates need no approval: control planes sign what the ledger says of it. */
    plan({ certificates = [] }: RefreshCertificatesPlanRequest): RefreshCertificatesPlanResponse {
      const { node } = deps.member();
      requestedRows(node, certificates);
      return { seconds: newSeed(), "certificate-signing-requests": node.spec.role === "worker" ? [] : null };
    },

    async run(
      request: RefreshCertificatesRunRequest,
      options: RefreshOptions,
    ): Promise<RefreshCertificatesRunResponse> {
      const { node } = deps.member();
      const rows = requestedRows(node, request.certificates ?? []);
      const isWorker = node.spec.role === "worker";
      const work = whenIdle(options.signal, () =>
        isWorker
          ? refreshWorker(node, rows, request, options.signal)
          : refreshControlPlane(node, rows, request, options),
      );
      const details = {
        certificates: rows.map(shownName).join(", "),
        ...(request["extra-sans"]?.length ? { "extra-sans": request["extra-sans"].join(", ") } : {}),
        ...(request["removed-sans"]?.length ? { "removed-sans": request["removed-sans"].join(", ") } : {}),
      };
      recordAudit(deps.audit, options.caller, { action: "certificates.refresh", details }, work);
      const pki = await work;
      const [first] = rows;
      const shown = rows.find(({ name }) => name === (isWorker ? "kubelet" : "apiserver")) ?? first;
      const end = shown === undefined ? 0 : readFacts(pki[`${shown.name}-crt`] ?? "", shown.name).notAfter.getTime();
      return { "expiration-seconds": Math.floor(end / 1000) };
    },

    /** A request to another CA for the key that the certificate has now. */
    async request({ certificate }: CertificateRequest): Promise<CertificateRequestResponse> {
      const { node } = deps.member();
      const [row] = requestedRows(node, [certificate]);
      const pair = row && (await readPair(node, row));
      if (row === undefined || pair === undefined) {
        throw new AppError("not-found", `this node has no certificate ${certificate}`);
      }
      const of = nodeIdentityOf(node);
      const key = readPrivateKey(pair.key, certificateFile(node, row, "key"));
      const names = readSans([row.names(of, node.spec.role), await keptNames(node, row)].flatMap(flat), certificate);
      return { request: createCsr(row.subject(of), names, key) };
    },

    /** Uses certificates that somebody else issued. The others stay. */
    async update(
      request: RefreshCertificatesUpdateRequest,
      { caller, signal }: Pick<RefreshOptions, "caller" | "signal">,
    ): Promise<void> {
      const { node } = deps.member();
      const supplied: SuppliedPki = request;
      const rows = issuedRows(node).filter(({ name }) => supplied[`${name}-crt`] || supplied[`${name}-key`]);
      if (rows.length === 0) {
        throw new AppError("invalid", "no certificate of this node is given", {
          remedy: "Give the certificate and the key, for example kubelet-crt and kubelet-key.",
        });
      }
      const problems: string[] = [];
      const files: FileSpec[] = [];
      const pki: Record<string, string> = {};
      for (const row of rows) {
        const ca = authorityFile(node, row.issuer);
        const trusted = readCertificates(await readFile(ca, "utf8"), ca);
        try {
          const pair = checkPair(row, await withPresentKey(node, row, supplied), {
            node: nodeIdentityOf(node),
            trusted,
            now: new Date(now()),
          });
          if (pair === undefined) continue;
          files.push(...(await filesOfPair(node, row, pair, { now: new Date(now()) })));
          Object.assign(pki, { [`${row.name}-crt`]: pair.certificate, [`${row.name}-key`]: pair.key });
        } catch (error) {
          if (!(error instanceof AppError)) throw error;
          problems.push(errorReport(error));
        }
      }
      if (problems.length > 0) throw new AppError("invalid", problems.join("\n"));
      const details = { certificates: rows.map(({ title }) => title).join(", ") };
      const work = whenIdle(signal, () => write(files, node.spec.role === "worker" ? {} : pki));
      recordAudit(deps.audit, caller, { action: "certificates.replace", details }, work);
      await work;
    },
  };
}

/** A certificate for a request of this node comes without the key, which never leaves the machine. */
async function withPresentKey(node: LocalNode, row: IssuedRow, supplied: SuppliedPki): Promise<SuppliedPki> {
  const [field, keyField] = [`${row.name}-crt`, `${row.name}-key`] as const;
  if (!supplied[field] || supplied[keyField]) return supplied;
  const present = await readPair(node, row);
  const [certificate] = readCertificates(supplied[field], field);
  const isOurs = present !== undefined && matchesKey(certificate, readPrivateKey(present.key, keyField));
  return isOurs ? { ...supplied, [keyField]: present.key } : supplied;
}

function withoutAuthority(rows: readonly IssuedRow[]): AppError {
  const names = rows.map(shownName).join(", ");
  return new AppError("conflict", `cannot refresh ${names}: the cluster does not have the key of the CA`, {
    remedy: "Supply new certificates with 'k8s refresh-certs --external-certificates FILE'.",
  });
}

/** The requested certificates, or all that the contract knows. */
function requestedRows(node: LocalNode, names: readonly string[]): readonly IssuedRow[] {
  const known = issuedRows(node);
  const unknown = names.filter((name) => !known.map(shownName).includes(name));
  if (unknown.length > 0) {
    const { role } = node.spec;
    const what = `invalid certificates for ${role} node: ${unknown.join(", ")}`;
    throw new AppError("invalid", `failed to validate requested certificates: ${what}`, {
      remedy: `This node has ${known.map(shownName).join(", ")}.`,
    });
  }
  return known.filter((row) => (names.length === 0 ? row.publicName !== undefined : names.includes(shownName(row))));
}

const flat = ({ dns, ip }: SubjectAltNames): readonly string[] => [...dns, ...ip];

async function refuseUnknownNames(node: LocalNode, names: readonly string[]): Promise<void> {
  const row = certificateRow("apiserver");
  const identity = nodeIdentityOf(node);
  const needed = flat(row.names({ ...identity, extraSans: [] }, node.spec.role));
  const supplied = flat(await keptNames(node, row)).filter((name) => !needed.includes(name));
  const known = flat(readSans([...identity.extraSans, ...supplied], "extra-sans"));
  const unknown = names.filter((name) => !known.includes(name));
  if (unknown.length === 0) return;
  throw new AppError("invalid", `cannot remove ${unknown.join(", ")}: nobody added this name`, {
    field: "removed-sans",
    remedy: known.length === 0 ? "The API servers have no additional names." : `Added are ${known.join(", ")}.`,
  });
}

/** The CA of the API servers signs these certificates too, so a worker must not choose names. */
function refuseForeignNames(node: LocalNode, names: readonly string[]): void {
  const wanted = readSans(names, "extra-sans");
  const own = certificateRow("kubelet").names(nodeIdentityOf(node), node.spec.role);
  const foreign = [
    ...wanted.dns.filter((name) => !own.dns.includes(name)),
    // Scripts name loopback addresses, which a worker's certificate leaves out.
    ...wanted.ip.filter((address) => !own.ip.includes(address) && !isLoopback(address)),
  ];
  if (foreign.length === 0) return;
  throw new AppError("invalid", `cannot add names to the certificate of a worker: ${foreign.join(", ")}`, {
    field: "extra-sans",
    remedy: "Leave out --extra-sans, or run the command on a control plane to add a name to the API servers.",
  });
}

/** Uniform in [0, 2^63-1), as clients know it. It has no meaning here. */
function newSeed(): bigint {
  return randomBytes(8).readBigUInt64BE() % (2n ** 63n - 1n);
}
