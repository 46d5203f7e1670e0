import { readFile } from "node:fs/promises";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { stringify } from "yaml";
import { becomesReady, bootstrap, k8s, kubectl, statusText } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import { killGroup } from "../../hosts/exec.ts";
import type { Host } from "../../hosts/types.ts";
import { createNode } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const base = "/srv/k8s";
const images = `${base}/var/lib/containerd`;
const credentials = { username: "me", password: "secret" };

describe.skipIf(reason !== undefined)("containers on a machine with habits of its own", () => {
  let host: Host;
  beforeAll(async () => {
    host = await createNode({ staged: await stagedForTests() });
  });
  afterAll(() => host?.[Symbol.asyncDispose]());

  /** `registry` in the form of containerd 1. */
  const config = (registry: object) =>
    stringify({
      "cluster-config": { network: { enabled: true } },
      "containerd-base-dir": base,
      "extra-node-containerd-config": { plugins: { "io.containerd.grpc.v1.cri": { registry } } },
    });
  const refusal = async (registry: object = {}): Promise<string> => {
    const result = await k8s(host, ["bootstrap", "--file", "-"], { stdin: config(registry) });
    expect(result.exitCode).toBe(1);
    return result.stderr;
  };
  const sh = async (script: string): Promise<string> => (await host.run("sh", "-ec", script)).stdout.trim();

  test("are refused before anything is written where they could not run", async () => {
    await sh(
      "mkdir -p /opt/cni/bin; mount --bind /opt/cni/bin /opt/cni/bin; mount -o remount,bind,noexec /opt/cni/bin",
    );
    expect(await refusal()).toContain("programs in /opt/cni/bin cannot run: /opt/cni/bin is mounted with noexec");
    await sh("umount /opt/cni/bin");

    const layers = ["lower", "upper", "work"].map((name) => `/srv/live/${name}`);
    const options = `lowerdir=${layers[0]},upperdir=${layers[1]},workdir=${layers[2]}`;
    await sh(`mkdir -p ${images} ${layers.join(" ")}; mount -t overlay -o ${options} overlay ${images}`);
    expect(await refusal()).toMatch(/containerd cannot use the file system of \/srv\/k8s\/.*snapshotter to "native"/s);
    await sh(`umount ${images}; rm -r /srv/k8s /srv/live`);

    const token = { configs: { "registry.example": { auth: { identitytoken: "t" } } } };
    expect(await refusal(token)).toContain("write /srv/k8s/etc/containerd/hosts.d/registry.example/hosts.toml");
    expect(await sh("ls -A /srv /etc/kubernetes 2>&1 || :")).toContain("cannot access '/etc/kubernetes'");
  });

  test("come from a registry of the user's, with settings in the old form", async () => {
    await host.writeFile("/srv/registry/registry.ts", await readFile(new URL("./registry.ts", import.meta.url)));
    const server = `${host.address}:5000`;
    await sh(`cd /srv/registry; tar xf /var/snap/k8s/common/images/web.tar
      openssl req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=registry -addext subjectAltName=IP:${host.address} \
        -keyout tls.key -out tls.crt 2>&1
      systemd-run --unit registry /snap/k8s/current/bin/node /srv/registry/registry.ts /srv/registry 5000 me:secret`);
    const registry = {
      mirrors: { "docker.io": { endpoint: [`https://${server}`] } },
      configs: { [server]: { tls: { ca_file: "/srv/registry/tls.crt" }, auth: credentials } },
    };
    await bootstrap(host, config(registry));
    await becomesReady(host, "180s");
    await kubectl(host, "run", "web", "--image=example/web:1");
    await kubectl(host, "wait", "--for=condition=Ready", "pod/web", "--timeout=180s");
    expect(await host.journal("registry")).toContain("/v2/example/web/manifests/1?ns=docker.io");
  });

  test("can be deleted after a power cut that left their network's records empty", async () => {
    await sh("for f in /var/lib/cni/results/*; do : >$f; done");
    await kubectl(host, "delete", "pod", "web", "--timeout=120s");
    await becomesReady(host, "180s");
  });

  test("run again after a power cut emptied kubelet's checkpoints, and after their runtime lost its socket", async () => {
    await sh(`systemctl stop k8s-kubelet
      for f in /var/lib/kubelet/*_state; do : >$f; done
      rm ${base}/run/containerd/containerd.sock
      systemctl start k8s-kubelet`);
    await kubectl(host, "run", "next", "--image=example/web:1");
    await kubectl(host, "wait", "--for=condition=Ready", "pod/next", "--timeout=180s");
    await becomesReady(host, "180s");
  });

  test("wait for a datastore whose disk is slow, which the status tells", async () => {
    const pid = (await sh("systemctl show -P MainPID k8sd")).trim();
    const slow = host.spawn([
      "strace",
      "-f",
      "-q",
      "-o",
      "/dev/null",
      "-e",
      "inject=fdatasync:delay_enter=200000",
      "-p",
      pid,
    ]);
    const conditions = () => statusText(host);
    await expect
      .poll(conditions, { timeout: 180_000, interval: 5_000 })
      .toMatch(/the disk of .* needs \d+ ms to store a write/);
    killGroup(slow);
    await expect.poll(conditions, { timeout: 120_000, interval: 5_000 }).not.toContain("to store a write");
  });

  test("end with the node, and what others have mounted below its directories stays", async () => {
    await host.writeFile("/srv/theirs/file", "");
    await sh("mkdir /var/lib/kubelet/theirs; mount --bind /srv/theirs /var/lib/kubelet/theirs");
    await kubectl(host, "run", "last", "--image=example/web:1");
    await kubectl(host, "wait", "--for=condition=Ready", "pod/last", "--timeout=180s");
    // One more Pod that its runtime cannot remove.
    await sh("for f in /var/lib/cni/results/*; do : >$f; done");
    const left = await k8s(host, ["leave", "--force"]);
    expect(left).toMatchObject({ exitCode: 0, stdout: expect.stringContaining("cannot delete: /var/lib/kubelet.") });
    expect(await sh("ls /srv/theirs; ls /srv")).toBe("file\nregistry\ntheirs");
    expect(await sh("pgrep -c containerd-shim || :")).toBe("0");
  });
});
