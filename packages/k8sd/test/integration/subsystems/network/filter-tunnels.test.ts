import { mkdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { createNotices } from "../../../../src/core/node/notices.ts";
import { filterTunnels } from "../../../../src/subsystems/network/routing/filter-tunnels.ts";
import { nftOfUbuntu, standInPrograms } from "../../../support/stand-in-programs.ts";
import { paths } from "../../../unit/core/components/support.ts";

test("reports an open tunnel port until an nft guards it, also one that refuses a socket as its input", async () => {
  await using stack = new AsyncDisposableStack();
  const { run, directory } = await standInPrograms(stack, {});
  await mkdir(join(directory, "sys/class/net/k8sd-vxlan4"), { recursive: true });
  const notices = createNotices();
  const { reconcile } = filterTunnels({
    host: { run, paths: { ...paths, root: directory } },
    notices,
    members: () => [{ addresses: ["192.0.2.1"] }],
    tunnelPort: () => 8472,
  });
  const signal = AbortSignal.timeout(30_000);
  await reconcile(signal);
  const message = expect.stringMatching(/UDP port 8472.*Install the package nftables/);
  expect(notices.all()).toMatchObject([{ name: "TunnelPortGuarded", message }]);
  await writeFile(join(directory, "nft"), `#!/bin/sh\n${nftOfUbuntu}\n`, { mode: 0o755 });
  await reconcile(signal);
  expect(notices.all()).toEqual([]);
  expect(await readFile(join(directory, "rules"), "utf8")).toContain("udp dport 8472 ip saddr != { 192.0.2.1 }");
});
