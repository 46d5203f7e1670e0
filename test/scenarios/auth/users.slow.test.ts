import { join, resolve } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { becomesReady, bootstrap, k8s, statusText } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Host } from "../../hosts/types.ts";
import { createNode } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { commandsOf } from "../commands-of.ts";
import { changedSince, processes } from "../configuration/services.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const node = "/snap/k8s/current/bin/node";
const programs = "/opt/repository/test/scenarios/auth";
const home = "/home/ann";
const issuer = "https://127.0.0.1:5556";
/** kube-apiserver remembers a valid token for ten seconds. */
const soon = { timeout: 20_000, interval: 1_000 };
const patiently = { timeout: 120_000, interval: 1_000 };

describe.skipIf(reason !== undefined)("users", () => {
  let host: Host;
  let services: Readonly<Record<string, string>>;

  async function shell(command: string, prefix: readonly string[] = []): Promise<string> {
    const { stdout, stderr } = await host.run(...prefix, "sh", "-ec", `cd ${home}; ${command}`);
    return stdout + stderr;
  }

  /** Runs a section of the manual, and returns its output. */
  async function follow(heading: string, prefix?: readonly string[]): Promise<string> {
    const commands = await commandsOf("users.md", heading);
    return shell(commands.join("\n").replaceAll("https://id.example.com", issuer), prefix);
  }

  /** Returns the name and groups that Kubernetes sees, or the error. */
  async function whoami(kubeconfig: string, login = ""): Promise<string> {
    const format = "jsonpath={.status.userInfo.username} {.status.userInfo.groups[*]}";
    const argv = ["k8s", "kubectl", "--kubeconfig", join(home, kubeconfig), "auth", "whoami", "-o", format];
    const { stdout, stderr } = await host.tryRun([
      "env",
      `LOGIN=${login}`,
      "PATH=/opt/bin:/usr/bin:/bin:/snap/k8s/current/bin",
      ...argv,
    ]);
    return stdout + stderr;
  }

  beforeAll(async () => {
    const binds = [{ from: resolve(import.meta.dirname, "../../.."), to: "/opt/repository", readOnly: true }];
    host = await createNode({ staged: await stagedForTests(), name: "n1", binds });
    await bootstrap(host);
    await becomesReady(host);
    await host.run("mkdir", "-p", home);
    await host.writeFile(
      "/opt/bin/kubectl-oidc_login",
      `#!/bin/sh\nexec ${node} ${programs}/oidc-login.ts "$@"\n`,
      0o755,
    );
    await shell(`
      openssl req -x509 -newkey rsa:2048 -nodes -days 1 -subj /CN=id -addext subjectAltName=IP:127.0.0.1 \\
        -keyout provider.key -out provider-ca.crt
      systemd-run --unit provider ${node} ${programs}/oidc-server.ts ${issuer} ${home}/provider-ca.crt ${home}/provider.key
      curl -fsS --retry 60 --retry-delay 1 --retry-connrefused --cacert provider-ca.crt ${issuer}/jwks`);
    services = await processes(host);
  });
  afterAll(() => host?.[Symbol.asyncDispose]());

  test("have the rights of their groups, without root", async () => {
    await follow("Give a user access");
    expect(await whoami("ann.conf")).toBe("ann developers system:authenticated");
    await host.run("chown", "-R", "65534", home);
    const asAnn = ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", "env", `HOME=${home}`];
    expect(await follow("kubectl and helm without root", asAnn)).toContain("No resources found in shop");
    expect(await shell("k8s kubectl get secrets -n kube-system || :", asAnn)).toContain('User "ann" cannot list');
    await shell("chown root:root .kube; chmod 750 .kube");
    expect(await shell("k8s kubectl get pods || :", asAnn)).toContain(`make ${home}/.kube and its file config yours`);
  });

  test("can merge their kubeconfigs", async () => {
    await shell("k8s config --user eva --group system:masters > eva.conf");
    const contexts = await shell("KUBECONFIG=ann.conf:eva.conf k8s kubectl config get-contexts -o name");
    expect(contexts).toMatch(/^ann@k8s-\w+\neva@k8s-\w+\n$/);
  });

  test("lose access within seconds of a revocation, also in system:masters, and when their token expires", async () => {
    await shell("k8s config --user ida --expires-in 8s > ida.conf");
    const files = ["ida.conf", "ann.conf", "eva.conf"];
    for (const file of files) expect(await whoami(file)).toContain("system:authenticated");
    expect(await follow("List and revoke")).toMatch(/ann +developers.*Revoked token \w+ of ann/s);
    await shell("k8s users revoke eva");
    await Promise.all(files.map((file) => expect.poll(() => whoami(file), soon).toContain("Unauthorized")));
    expect(await shell("k8s users list")).toBe("No user has a token.\n");
  });

  test("log in at an OIDC provider once the cluster trusts it, without a restart", async () => {
    expect(await follow("Log in with OIDC")).toContain("Set oidc.ca");
    await expect.poll(() => statusText(host), patiently).toContain("OidcUsable");
    expect(await follow("Trust the provider's CA")).not.toContain("Warning");
    await shell("k8s config --oidc > oidc.conf");
    const bea = "oidc:bea@example.com oidc:admins system:authenticated";
    await expect.poll(() => whoami("oidc.conf", "bea"), patiently).toBe(bea);
    expect(await shell("LOGIN=bea PATH=$PATH:/opt/bin k8s kubectl --kubeconfig oidc.conf get nodes")).toContain("n1");
    expect(await whoami("oidc.conf", "ole")).toBe("oidc:ole@example.com system:authenticated");
    await expect.poll(() => statusText(host), soon).not.toContain("OidcUsable");
    expect(await changedSince(host, services)).toEqual([]);
  });

  test("cannot log in with an unverified address, or through another client", async () => {
    await shell("sed s/client-id=kubernetes/client-id=wiki/ oidc.conf > wiki.conf");
    expect(await whoami("oidc.conf", "dan")).toContain("Unauthorized");
    expect(await whoami("wiki.conf", "bea")).toContain("Unauthorized");
    const log = await host.journal("k8s-kube-apiserver");
    for (const text of ["email not verified", "expected audience"]) expect(log).toContain(text);
  });

  test("get other claims and prefixes at once, but no group of Kubernetes", async () => {
    await shell("k8s set oidc.username-claim=sub oidc.groups-prefix=- oidc.required-claims=team=ops");
    await expect.poll(() => whoami("oidc.conf", "bea"), patiently).toBe("oidc:bea admins system:authenticated");
    for (const login of ["cem", "ole"]) expect(await whoami("oidc.conf", login)).toContain("Unauthorized");
    expect(await changedSince(host, services)).toEqual([]);
  });

  test("cannot log in after OIDC is switched off", async () => {
    await follow("Switch OIDC off");
    await expect.poll(() => whoami("oidc.conf", "bea"), soon).toContain("Unauthorized");
    expect(await changedSince(host, services)).toEqual([]);
  });

  test("log in through --oidc- arguments that were added by hand", async () => {
    const own = [
      `issuer-url=${issuer}`,
      "client-id=kubernetes",
      "username-prefix=own:",
      `ca-file=${home}/provider-ca.crt`,
    ];
    await shell(`printf -- '--oidc-%s\\n' ${own.join(" ")} >> /var/snap/k8s/common/args/kube-apiserver`);
    await host.run("systemctl", "restart", "k8s-kube-apiserver");
    await expect.poll(() => whoami("oidc.conf", "bea"), patiently).toBe("own:bea system:authenticated");
    // The run-service of an earlier release would pass this line on after a rollback.
    const args = () => host.readFile("/var/snap/k8s/common/args/kube-apiserver");
    await expect.poll(args, patiently).not.toContain("--authentication-config");
    await expect.poll(() => whoami("oidc.conf", "bea"), patiently).toBe("own:bea system:authenticated");
    const { stderr } = await k8s(host, ["set", `oidc.issuer=${issuer}`]);
    expect(stderr).toContain("The oidc keys have no effect on n1");
  });
});
