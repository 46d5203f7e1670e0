import { expect, test } from "vitest";
import { k8s, kubectl } from "../../expect-node.ts";
import { sharedCluster } from "../shared-cluster.ts";
import { objects } from "./workload.ts";

test("a volume has its claim's size, grows in use, moves with its files, and is deleted with its claim", async () => {
  const { founder } = sharedCluster();
  const inPod = (script: string) => kubectl(founder, "exec", "sized-0", "--", "sh", "-ec", `cd /data; ${script}`);
  const get = (object: string, field: string) => kubectl(founder, "get", object, "-o", `jsonpath={${field}}`);
  const volumes = async () => (await k8s(founder, ["volumes"])).stdout;
  await founder.writeFile("/root/sized.json", JSON.stringify({ apiVersion: "v1", kind: "List", items: objects }));
  await kubectl(founder, "apply", "-f", "/root/sized.json");
  await kubectl(founder, "rollout", "status", "statefulset/sized", "--timeout=90s");

  const write = "dd if=/dev/zero of=large bs=1000000 count=200 2>&1";
  expect(await inPod(`${write} || true`)).toContain("No space left on device");
  expect(await volumes()).toMatch(/default\/sized +\w+ +100\.0 MiB .*\((9\d|100) %\)/);
  await kubectl(founder, "patch", "pvc/sized", "-p", '{"spec":{"resources":{"requests":{"storage":"400Mi"}}}}');
  await expect.poll(() => get("pvc/sized", ".status.capacity.storage"), { timeout: 30_000 }).toBe("400Mi");
  await inPod(write);
  expect(await get("pod/sized-0", ".status.containerStatuses[0].restartCount")).toBe("0");

  await inPod("rm large; seq 99999 >a; chown 7:8 a; chmod 640 a; ln a b; ln -s /x c; dd of=d bs=1M seek=64 count=0");
  const describe = "stat -c '%N %u %g %a %h %s' *; stat -c %b d; md5sum a d";
  const before = await inPod(describe);
  for (let move = 0; move < 2; move += 1) {
    const to = (await get("pod/sized-0", ".spec.nodeName")) === "n1" ? "w1" : "n1";
    const moved = await k8s(founder, ["volumes", "move", "sized", "--to", to]);
    expect(moved.exitCode, moved.stderr).toBe(0);
    expect(await get("pod/sized-0", ".spec.nodeName")).toBe(to);
    expect(await inPod(describe)).toBe(before);
  }
  expect(await volumes()).not.toMatch(/former-copy|unclaimed/);

  await kubectl(founder, "delete", "-f", "/root/sized.json");
  await expect.poll(volumes, { timeout: 30_000 }).not.toMatch(/default\/sized|unclaimed/);
});
