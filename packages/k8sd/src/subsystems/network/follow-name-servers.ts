import { dirname } from "node:path";
import { ensureDirectory, writeFileIfChanged } from "@k8sd/lib/write-file.ts";
import type { Host } from "../../core/host/host.ts";
import {
  findNameServers,
  forPods,
  missingNameServers,
  renderForward,
  renderResolvConf,
} from "../../core/host/name-servers.ts";
import type { KnownConfig } from "../../core/node/cluster-config.ts";
import type { Notices } from "../../core/node/notices.ts";
import type { Self } from "../../core/node/record.ts";
import type { Controller } from "../../core/operations/controller.ts";

export interface NameServersDeps {
  readonly host: Pick<Host, "paths">;
  readonly notices: Pick<Notices, "set">;
  readonly identity: { read(): Self | undefined };
  /** The cluster's configuration, where this node knows it. */
  readonly config: Pick<KnownConfig, "current">;
}

/** A laptop changes its network; kubelet reads the file for each new Pod. */
const periodMs = 5_000;

/** Keeps the resolv.conf for Pods, and CoreDNS's upstream servers, up to date with the machine's name servers. */
export function followNameServers({ host, notices, identity, config }: NameServersDeps): Controller {
  return {
    name: "follow-name-servers",
    reconcile: async () => {
      const node = identity.read()?.node;
      const known = config.current()?.config ?? node?.config;
      const upstream = known?.dns["upstream-nameservers"] ?? [];
      const machine = await findNameServers(host.paths.root);
      const podCidrs = node?.spec.network.podCidrs ?? [];
      const found = forPods(machine, podCidrs, upstream);
      await writeFileIfChanged({ path: host.paths.resolvConf, content: renderResolvConf(found), mode: 0o644 });
      const forward = renderForward(forPods(machine, podCidrs), upstream, known?.kubelet["cluster-dns"]);
      await ensureDirectory(dirname(host.paths.dnsForward), 0o755);
      await writeFileIfChanged({ path: host.paths.dnsForward, content: forward, mode: 0o644 });
      // This argument of the user names another file.
      const isOurs = node?.spec.extraArgs.kubelet?.["--resolv-conf"] === undefined;
      const message = node !== undefined && isOurs ? missingNameServers(found) : undefined;
      const reason = found.otherFamily.length > 0 ? "OtherFamily" : "OnlyLocal";
      notices.set("PodsHaveNameServers", message === undefined ? undefined : { reason, message, harmless: true });
      return periodMs;
    },
  };
}
