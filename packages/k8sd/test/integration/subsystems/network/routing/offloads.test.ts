import { mkdir, mkdtemp, rm, symlink } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { hasBrokenOffloads } from "../../../../../src/subsystems/network/routing/offloads.ts";

test.each([
  ["6.8.0-51-generic", "virtio_net", false],
  ["5.10.0", "ena", false],
  ["5.7-rc1", "ena", false],
  ["5.4.0-200-generic", "ena", true],
  ["4.19.0", "virtio_net", true],
  ["6.8.0-51-generic", "vmxnet3", true],
])("offloads of Linux %s with the driver %s are known to be broken: %s", async (kernel, driver, isBroken) => {
  const root = await mkdtemp(join(tmpdir(), "k8sd-offloads-"));
  onTestFinished(() => rm(root, { recursive: true }));
  await mkdir(join(root, "sys/class/net/bond0"), { recursive: true });
  await mkdir(join(root, "sys/class/net/eth0/device"), { recursive: true });
  await symlink(`../../bus/pci/drivers/${driver}`, join(root, "sys/class/net/eth0/device/driver"));
  expect(await hasBrokenOffloads(root, kernel)).toBe(isBroken);
});
