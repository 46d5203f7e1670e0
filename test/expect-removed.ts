import { randomUUID } from "node:crypto";
import { parseKubeconfig } from "@k8sd/k8sd/core/kube/kubeconfig.ts";
import { expect, vi } from "vitest";
import { daemonState, k8s } from "./expect-node.ts";
import { scanHost } from "./hosts/scan.ts";
import type { Host, HostSnapshot } from "./hosts/types.ts";
import { waitForDaemon } from "./node.ts";

/** Client certificates of a member. */
export interface Identity {
  /** Certificate for k8sd on other nodes. */
  readonly member: Proof;
  /** Certificates of its programs for kube-apiserver; empty without Kubernetes. */
  readonly programs: readonly Proof[];
}

interface Proof {
  readonly of: string;
  readonly certificate: string;
  readonly key: string;
  /** Port and path of a resource that requires this certificate. */
  readonly opens: string;
}

export interface RemovedOptions {
  /** The host before it became a node. */
  readonly before: HostSnapshot;
  readonly timeoutMs?: number;
}

const pair = "/var/snap/k8s/common/var/lib/k8sd/state/server";
/** Without admin.conf, which belongs to the administrator. */
const kubeconfigs = ["kubelet.conf", "proxy.conf", "controller.conf", "scheduler.conf"];

/** Reads the certificates of a member and checks that they give access, so that a later refusal is significant. */
export async function identityOf(member: Host, controlPlane: Host): Promise<Identity> {
  const identity = {
    member: {
      of: "k8sd",
      certificate: await member.readFile(`${pair}.crt`),
      key: await member.readFile(`${pair}.key`),
      opens: ":6400/1.0/k8sd/members",
    },
    programs: (await runsKubernetes(controlPlane)) ? await programsOf(member) : [],
  };
  for (const proof of [identity.member, ...identity.programs]) {
    const accepted = async () => {
      expect((await answerTo(proof, member, controlPlane)).status, `${proof.of} of ${member.name} is accepted`).toBe(
        "200",
      );
    };
    // A new API server does not know its roles yet. expect.poll does not work in hooks.
    await vi.waitFor(accepted, { timeout: 60_000, interval: 500 });
  }
  return identity;
}

async function runsKubernetes(controlPlane: Host): Promise<boolean> {
  return (await controlPlane.tryRun(["test", "-e", "/var/snap/k8s/common/args/kube-apiserver"])).exitCode === 0;
}

async function programsOf(member: Host): Promise<readonly Proof[]> {
  const { stdout } = await member.tryRun(["ls", "/etc/kubernetes"]);
  const names = stdout.split("\n").filter((name) => kubeconfigs.includes(name));
  return Promise.all(
    names.map(async (of) => {
      const { certificate, key } = parseKubeconfig(await copyOfKubeconfig(member, of));
      return { of, certificate, key, opens: ":6443/api/v1/services" };
    }),
  );
}

/** A kubeconfig of a host that also works elsewhere. */
export async function copyOfKubeconfig(host: Host, name: string): Promise<string> {
  const kubectl = ["/snap/k8s/current/bin/kubectl", "--kubeconfig", `/etc/kubernetes/${name}`];
  return (await host.run(...kubectl, "config", "view", "--raw", "--flatten")).stdout;
}

/** Waits until the host has learned that it was removed. After that, it can join again. */
export async function learnsOfRemoval(host: Host, timeoutMs = 90_000): Promise<void> {
  const own = async () => (await k8s(host, ["local-node-status"])).stderr;
  await expect.poll(own, { timeout: timeoutMs, interval: 500 }).toContain("not part of a Kubernetes cluster");
}

/** Checks after a removal that the host knows of it and is clean. */
export async function expectRemoved(host: Host, { before, timeoutMs }: RemovedOptions): Promise<void> {
  await waitForDaemon(host);
  await learnsOfRemoval(host, timeoutMs);
  expect((await scanHost(host, before)).filter((line) => !daemonState.test(line))).toEqual([]);
}

/** Checks that all remaining control planes reject the certificates of a removed host. */
export async function expectRejected(identity: Identity, host: Host, controlPlanes: readonly Host[]): Promise<void> {
  for (const controlPlane of controlPlanes) {
    const refused = `${controlPlane.name} refuses ${host.name}`;
    let status = noAnswer;
    const asks = async () => {
      ({ status } = await answerTo(identity.member, host, controlPlane));
      return status;
    };
    await expect.poll(asks, { message: `${controlPlane.name} answers ${host.name}` }).not.toBe(noAnswer);
    expect(status, refused).toBe("403");
    for (const proof of identity.programs) {
      const answer = () => answerTo(proof, host, controlPlane);
      const message = `${refused} as ${proof.of}`;
      // kube-apiserver reloads its configuration with a delay.
      await expect
        .poll(answer, { message, timeout: 10_000 })
        .toEqual({ status: "403", text: expect.stringContaining("a node that is not a member") });
    }
  }
}

/** What curl prints when the server cannot be reached or is too slow. */
const noAnswer = "000";

async function answerTo({ certificate, key, opens }: Proof, from: Host, to: Host) {
  const at = `/tmp/identity-${randomUUID()}`;
  await from.writeFile(`${at}.crt`, certificate, 0o600);
  await from.writeFile(`${at}.key`, key, 0o600);
  const { stdout } = await from.tryRun([
    ...["curl", "-sk", "--max-time", "20", "--cert", `${at}.crt`, "--key", `${at}.key`],
    ...["-w", "\n%{http_code}", `https://${to.address}${opens}`],
  ]);
  await from.run("rm", `${at}.crt`, `${at}.key`);
  const end = stdout.lastIndexOf("\n");
  return { status: stdout.slice(end + 1), text: stdout.slice(0, end) };
}
