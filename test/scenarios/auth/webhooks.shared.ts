import { nodeUid } from "@k8sd/k8sd/core/pki/node-identity.ts";
import { expect, test } from "vitest";
import { k8s } from "../../expect-node.ts";
import { callDaemon } from "../../node.ts";
import { sharedCluster } from "../shared-cluster.ts";

const pki = "/etc/kubernetes/pki";

/** OpenSSL's configuration for a kubelet's certificate, with the UID of a node that the ledger does not have. */
const formerMember = `
oid_section = oids
[oids]
kubernetesUid = 1.3.6.1.4.1.57683.2
[req]
prompt = no
distinguished_name = subject
[subject]
O = system:nodes
CN = system:node:gone
kubernetesUid = ${nodeUid("gone")}
`;

/** Runs kubectl with no other credentials than those in the arguments. */
function kubectlWith(...argv: string[]) {
  const server = ["--kubeconfig=/dev/null", `--certificate-authority=${pki}/ca.crt`, "--server=https://127.0.0.1:6443"];
  return k8s(sharedCluster().founder, ["kubectl", ...server, ...argv]);
}

test("kube-apiserver accepts a token that k8sd issued, and no other", async () => {
  const user = { username: "ann", groups: ["system:masters"] };
  const { metadata } = await callDaemon(sharedCluster().founder, "POST", "/1.0/kubernetes/auth/tokens", user);
  const { token } = metadata as { token: string };
  const whoami = ["auth", "whoami", "-o", "jsonpath={.status.userInfo.username}"];
  await expect.poll(() => kubectlWith(`--token=${token}`, ...whoami)).toMatchObject({ stdout: "ann" });
  expect((await kubectlWith(`--token=${token}0`, ...whoami)).stderr).toContain("Unauthorized");
});

test("kube-apiserver rejects the certificate of a node that is not a member", async () => {
  const { founder } = sharedCluster();
  await founder.writeFile("/root/gone.cnf", formerMember);
  const issue = `cd /root
    openssl req -new -newkey rsa:2048 -nodes -keyout gone.key -config gone.cnf |
      openssl x509 -req -CA ${pki}/client-ca.crt -CAkey ${pki}/client-ca.key -days 1 -out gone.crt`;
  await founder.run("sh", "-ec", issue);
  const certificate = ["--client-certificate=/root/gone.crt", "--client-key=/root/gone.key"];
  const refusal = async () => (await kubectlWith(...certificate, "get", "--raw", "/api/v1/services")).stderr;
  await expect.poll(refusal, { interval: 1_000 }).toContain("a node that is not a member");
});

test("kube-apiserver accepts a user's kubeconfig, and gives it no rights of its own", async () => {
  const { founder } = sharedCluster();
  await founder.writeFile("/root/bea.conf", (await founder.run("k8s", "config", "--user", "bea")).stdout);
  const refusal = async () => (await k8s(founder, ["kubectl", "--kubeconfig=/root/bea.conf", "get", "pods"])).stderr;
  await expect.poll(refusal).toContain('User "bea" cannot list');
});
