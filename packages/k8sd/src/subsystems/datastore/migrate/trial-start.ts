import { join } from "node:path";
import { removeFile, writeFileAtomic } from "@k8sd/lib/write-file.ts";
import type { ComponentSpec, NodeSpec } from "../../../core/components/component.ts";
import { fastElectionArgs } from "../../../core/components/etcd.ts";
import { datastoreReady } from "../../../core/components/k8s-datastore.ts";
import type { Host } from "../../../core/host/host.ts";
import { runComponent } from "../../../core/node/run-component.ts";
import type { PemPair } from "../../../core/pki/supplied.ts";
import { engineOf } from "./engines.ts";

const caOf = ({ paths }: Pick<Host, "paths">): string => join(paths.state, "migration-ca.crt");

/** The new datastore with its final arguments, but accepting only one client certificate. */
export function trialOf(spec: NodeSpec, caFile: string, own: PemPair): ComponentSpec {
  const engine = engineOf(spec);
  return {
    ...engine,
    render: (node) => {
      const rendered = engine.render(node);
      const { service } = rendered;
      // Elections are fast, because writes are paused.
      const times = spec.datastore.engine === "etcd" ? fastElectionArgs(service.args) : {};
      const args = { ...service.args, ...times, "--trusted-ca-file": caFile };
      return { ...rendered, service: { ...service, args } };
    },
    ready: (node, signal) => {
      const client = { cert: Buffer.from(own.certificate), key: Buffer.from(own.key) };
      return datastoreReady(engine.name, node, signal, client);
    },
  };
}

/**
 * Test start of the new datastore with its final address and arguments, while the migration can still be undone. No
 * client can write to it.
 */
export async function tryEngine(spec: NodeSpec, own: PemPair, host: Host, signal: AbortSignal): Promise<void> {
  const { services } = host;
  await writeFileAtomic({ path: caOf(host), content: own.certificate, mode: 0o600 });
  const trial = trialOf(spec, caOf(host), own);
  await runComponent(trial, spec, services, signal);
  await endTrial(spec, host, signal);
}

export async function endTrial(spec: NodeSpec, host: Host, signal: AbortSignal): Promise<void> {
  await host.services.stop(engineOf(spec).name, signal);
  await removeFile(caOf(host));
}
