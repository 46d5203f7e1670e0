import type { Command } from "commander";
import { addNodeCommand } from "./commands/add-node.ts";
import { agentApiCommand } from "./commands/agent-api.ts";
import { auditCommand } from "./commands/audit.ts";
import { bootstrapCommand } from "./commands/bootstrap.ts";
import { certsCommand } from "./commands/certs.ts";
import { certsStatusCommand } from "./commands/certs-status.ts";
import { cleanupCommand } from "./commands/cleanup.ts";
import { completionCommand } from "./commands/completion.ts";
import { configCommand } from "./commands/config.ts";
import { connectExternalCephCommand } from "./commands/connect-external-ceph.ts";
import { dashboardCommand } from "./commands/dashboard.ts";
import { datastoreCommand } from "./commands/datastore.ts";
import { disableCommand, enableCommand } from "./commands/features.ts";
import { generateDocsCommand } from "./commands/generate-docs.ts";
import { getCommand } from "./commands/get.ts";
import { getJoinTokenCommand } from "./commands/get-join-token.ts";
import { helmCommand } from "./commands/helm.ts";
import { imagesCommand } from "./commands/images.ts";
import { inspectCommand } from "./commands/inspect.ts";
import { installCommand } from "./commands/install.ts";
import { joinCommand } from "./commands/join.ts";
import { joinClusterCommand } from "./commands/join-cluster.ts";
import { kubectlCommand } from "./commands/kubectl.ts";
import { launchCommand } from "./commands/launch.ts";
import { leaveCommand } from "./commands/leave.ts";
import { listImagesCommand } from "./commands/list-images.ts";
import { localNodeStatusCommand } from "./commands/local-node-status.ts";
import { meshCommand } from "./commands/mesh.ts";
import { operationsCommand } from "./commands/operations.ts";
import { recoverCommand } from "./commands/recover.ts";
import { refreshCertsCommand } from "./commands/refresh-certs.ts";
import { removeNodeCommand } from "./commands/remove-node.ts";
import { revokeTokenCommand } from "./commands/revoke-token.ts";
import { secretsCommand } from "./commands/secrets.ts";
import { securityCommand } from "./commands/security.ts";
import { setCommand } from "./commands/set.ts";
import { setAddressCommand } from "./commands/set-address.ts";
import { snapshotCommand } from "./commands/snapshot.ts";
import { startCommand } from "./commands/start.ts";
import { statusCommand } from "./commands/status.ts";
import { stopCommand } from "./commands/stop.ts";
import { tokensCommand } from "./commands/tokens.ts";
import { upgradeCommand } from "./commands/upgrade.ts";
import { usersCommand } from "./commands/users.ts";
import { versionCommand } from "./commands/version.ts";
import { capiCommand } from "./commands/x-capi.ts";
import { shimPidsCommand } from "./commands/x-print-shim-pids.ts";
import { snapdConfigCommand } from "./commands/x-snapd-config.ts";
import { waitForCommand } from "./commands/x-wait-for.ts";
import type { CliDeps } from "./terminal/deps.ts";

interface CommandGroup {
  readonly title: string;
  readonly rows: readonly {
    readonly name: string;
    readonly create: (deps: CliDeps, program: Command) => Command;
    readonly hidden?: true;
  }[];
}

/** Each command by its name, in the order of the help. */
export const commandGroups: readonly CommandGroup[] = [
  {
    title: "General:",
    rows: [
      { name: "status", create: statusCommand },
      { name: "dashboard", create: dashboardCommand },
      { name: "version", create: versionCommand },
      { name: "config", create: configCommand, hidden: true },
      { name: "users", create: usersCommand },
      { name: "kubectl", create: kubectlCommand },
      { name: "helm", create: helmCommand, hidden: true },
    ],
  },
  {
    title: "Clustering:",
    rows: [
      { name: "bootstrap", create: bootstrapCommand },
      { name: "join-cluster", create: joinClusterCommand },
      { name: "get-join-token", create: getJoinTokenCommand },
      { name: "add-node", create: addNodeCommand },
      { name: "join", create: joinCommand },
      { name: "launch", create: launchCommand },
      { name: "tokens", create: tokensCommand },
      { name: "revoke-token", create: revokeTokenCommand },
      { name: "mesh", create: meshCommand },
      { name: "recover", create: recoverCommand },
      { name: "datastore", create: datastoreCommand },
      { name: "snapshot", create: snapshotCommand },
      { name: "set-address", create: setAddressCommand },
      { name: "remove-node", create: removeNodeCommand },
      { name: "leave", create: leaveCommand },
      { name: "local-node-status", create: localNodeStatusCommand, hidden: true },
      { name: "x-cleanup", create: cleanupCommand, hidden: true },
      { name: "list-images", create: listImagesCommand, hidden: true },
      { name: "x-capi", create: capiCommand, hidden: true },
      { name: "x-wait-for", create: waitForCommand, hidden: true },
      { name: "x-print-shim-pids", create: shimPidsCommand, hidden: true },
      { name: "x-snapd-config", create: snapdConfigCommand, hidden: true },
    ],
  },
  {
    title: "Management:",
    rows: [
      { name: "enable", create: enableCommand },
      { name: "disable", create: disableCommand },
      { name: "set", create: setCommand },
      { name: "get", create: getCommand },
      { name: "stop", create: stopCommand },
      { name: "start", create: startCommand },
      { name: "connect-external-ceph", create: connectExternalCephCommand },
      { name: "refresh-certs", create: refreshCertsCommand },
      { name: "certs-status", create: certsStatusCommand },
      { name: "certs", create: certsCommand },
      { name: "secrets", create: secretsCommand },
      { name: "upgrade", create: upgradeCommand },
      { name: "images", create: imagesCommand },
      { name: "inspect", create: inspectCommand },
      { name: "operations", create: operationsCommand },
      { name: "audit", create: auditCommand },
      { name: "security", create: securityCommand },
      { name: "agent-api", create: agentApiCommand },
    ],
  },
  {
    title: "Additional:",
    rows: [
      { name: "install", create: installCommand },
      { name: "completion", create: completionCommand },
      { name: "generate-docs", create: generateDocsCommand, hidden: true },
    ],
  },
];
