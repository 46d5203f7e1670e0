import type { Condition } from "@k8sd/api-types";

interface ConditionWords {
  readonly subject: string;
  /** Shows more. It must be safe on every node, because people copy it without reading the message. */
  readonly command?: string;
  /** The message names the command that mends the machine, and contains no words of Kubernetes' users. */
  readonly namesCommand?: true;
}

/** The last lines of a program's log, with any way of installation. */
export const logOf = (program: string): string => `sudo journalctl -n 50 -u '*${program}.service'`;

const mesh = "sudo k8s mesh";
const pods = "sudo k8s kubectl get pods -A";

/** The conditions of `k8s status`. docs/troubleshooting.md describes them. */
const known: Readonly<Record<string, ConditionWords>> = {
  ServicesRunning: { subject: "Services" },
  ServicesStable: { subject: "Crashes of services" },
  DatastoreAnswers: { subject: "Datastore", command: "sudo k8s datastore status" },
  DatastoreWritable: { subject: "Writes to the datastore", command: "sudo k8s datastore status" },
  DatastoreHasRoom: { subject: "Quota of the datastore", command: "sudo k8s datastore status" },
  DatastoreMembersRespond: { subject: "Members of etcd", command: "sudo k8s datastore status" },
  DiskHasRoom: { subject: "Disk space", command: "df -h" },
  DiskWritable: { subject: "Writes to the disk" },
  LeasesRenewed: { subject: "Leases", command: "sudo k8s kubectl get leases -A" },
  ControlPlaneAnswers: { subject: "Control planes", command: mesh },
  APIServerReady: { subject: "API server", command: logOf("kube-apiserver") },
  NodeReady: { subject: "kubelet", command: logOf("kubelet") },
  PodNetworkReady: { subject: "Pod network", namesCommand: true },
  AddressPresent: { subject: "Address of the node", command: "ip address" },
  PodsHaveNameServers: { subject: "Name servers of Pods" },
  NameServersAnswer: { subject: "Names in Pods" },
  PodsStart: { subject: "Start of Pods", command: pods },
  NodesReady: { subject: "Other nodes", command: "sudo k8s kubectl get nodes" },
  NodesHaveRoom: { subject: "Room on nodes" },
  ControlPlanesVote: { subject: "Votes in etcd", command: "sudo k8s datastore status" },
  APIServicesAvailable: { subject: "Extensions of the API" },
  PortsOpen: { subject: "Ports", command: mesh },
  Copy: { subject: "Clone" },
  ConfigurationApplied: { subject: "Configuration", command: "sudo k8s get" },
  SettingsUnchanged: { subject: "Edited arguments" },
  DiskFastEnough: { subject: "Speed of the disk" },
  ClockSynchronized: { subject: "Clock", command: "timedatectl" },
  PodsEncrypted: { subject: "Encryption between nodes" },
  CertificatesRenewed: { subject: "Renewal of certificates", command: "sudo k8s certs-status" },
  PodsForwarded: { subject: "Packets of Pods", namesCommand: true },
  NetworkPoliciesApplied: { subject: "Network policies" },
  UpgradeContinues: { subject: "Upgrade", command: "sudo k8s upgrade status" },
  OldCasEnded: { subject: "Old CAs", command: "sudo k8s certs rotation" },
};

export function wordsOf({ name, reason, message }: Condition): ConditionWords & { readonly message: string } {
  const { namesCommand, ...words }: ConditionWords = known[name] ?? { subject: name };
  const command =
    (namesCommand ? namedCommand(message) : undefined) ??
    (name.startsWith("Services") ? logOfFirst(message) : words.command);
  return { ...words, message: message || reason, ...(command === undefined ? {} : { command }) };
}

/** The command in "Run 'modprobe br_netfilter'". */
function namedCommand(message: string): string | undefined {
  const command = /\bRun '([^']+)'/.exec(message)?.[1];
  return command === undefined || command.startsWith("sudo ") ? command : `sudo ${command}`;
}

/** For "kubelet is stopped, …". */
function logOfFirst(message: string): string | undefined {
  const program = /^([\w-]+) is /.exec(message)?.[1];
  return program && logOf(program);
}
