import { k8s } from "../../expect-node.ts";
import type { Host } from "../../hosts/types.ts";

const folder = "/root/api-client";

export interface Observed {
  /** Names of the ConfigMaps that the API has accepted. */
  readonly written: readonly string[];
  /** The longest time between two answers to writes. */
  readonly longestGapMs: number;
  /** The least available replicas of the Deployment `web`; undefined without one. */
  readonly leastAvailable: number | undefined;
}

/**
 * Starts a client on a host that knows all API servers and uses the first one that answers. It creates one ConfigMap after the other
 * in the default namespace, and looks at the Deployment `web`.
 */
export async function startApiClient(host: Host, apiServers: readonly Host[]) {
  const kubeconfig = await apiServers[0]?.readFile("/etc/kubernetes/admin.conf");
  await host.writeFile(`${folder}/kubeconfig`, kubeconfig ?? "", 0o600);
  await host.writeFile(`${folder}/run.sh`, script(apiServers.map(({ address }) => address)), 0o755);
  await host.run("systemd-run", "--unit=api-client", `${folder}/run.sh`);
  const lines = async (name: string) => (await host.readFile(`${folder}/${name}`)).trim().split("\n");
  return {
    /** Ends the client after an answer. */
    stop: async (): Promise<Observed> => {
      await host.writeFile(`${folder}/stop`, "");
      await host.run("sh", "-c", "while systemctl is-active --quiet api-client; do sleep 0.1; done");
      const answers = (await lines("written")).map((line) => line.split(" "));
      const times = answers.map(([, at]) => Number(at));
      const available = (await lines("available")).filter((line) => line !== "").map(Number);
      return {
        written: answers.map(([name = ""]) => name),
        longestGapMs: Math.max(...times.slice(1).map((at, index) => at - (times[index] ?? at))),
        leastAvailable: available.length === 0 ? undefined : Math.min(...available),
      };
    },
  };
}

/** ConfigMaps of the client that the cluster does not have any more. */
export async function findLost(host: Host, { written }: Observed): Promise<readonly string[]> {
  const { stdout, stderr } = await k8s(host, ["kubectl", "get", "configmaps", "-l", "from=api-client", "-o", "name"]);
  const stored = new Set(stdout.split("\n"));
  if (stored.size < 2) throw new Error(`there are no ConfigMaps: ${stderr}`);
  return written.filter((name) => !stored.has(`configmap/${name}`));
}

const script = (addresses: readonly string[]): string => `#!/bin/sh
cd ${folder}
: >written
: >available
for field in certificate-authority-data client-certificate-data client-key-data; do
  sed -n "s/^ *$field: *//p" kubeconfig | tr -d '"' | base64 -d >$field
done
ask() {
  path=$1
  shift
  for address in ${addresses.join(" ")}; do
    curl -s --connect-timeout 1 -m 3 --cacert certificate-authority-data --cert client-certificate-data \\
      --key client-key-data -o answer -w '%{http_code}' "$@" "https://$address:6443$path" >code || continue
    # 409 answers the repetition of a write whose first answer was lost.
    case $(cat code) in 200 | 201 | 409) return 0 ;; esac
  done
  return 1
}
number=0
while [ ! -e stop ]; do
  number=$((number + 1))
  object='{"metadata":{"name":"write-'$number'","labels":{"from":"api-client"}}}'
  until ask /api/v1/namespaces/default/configmaps -H 'Content-Type: application/json' -d "$object"; do sleep 0.05; done
  echo "write-$number $(date +%s%3N)" >>written
  if [ $((number % 4)) = 0 ] && ask /apis/apps/v1/namespaces/default/deployments/web; then
    replicas=$(grep -o '"availableReplicas": *[0-9]*' answer) || replicas=0
    echo "\${replicas##*[: ]}" >>available
  fi
  sleep 0.1
done
`;
