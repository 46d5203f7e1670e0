import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { cniConfigName } from "../../../../../src/core/components/cni-config.ts";
import { foreignNetworkNotice } from "../../../../../src/subsystems/network/probe/foreign-cni-config.ts";
import { aNode } from "../../../../unit/core/components/support.ts";

describe("a network configuration of another program", () => {
  let root: string;
  let node: ReturnType<typeof aNode>;
  const put = (name: string, content: string) => writeFile(join(root, "net.d", name), content);
  beforeAll(async () => {
    root = await mkdtemp(join(tmpdir(), "k8sd-foreign-network-"));
    await mkdir(join(root, "net.d"));
    await mkdir(join(root, "bin"));
    await writeFile(join(root, "bin/bridge"), "");
    const base = aNode();
    node = { ...base, paths: { ...base.paths, cniConf: join(root, "net.d"), cniBin: join(root, "bin") } };
    await writeFile(join(root, "net.d", cniConfigName), "{}");
  });
  afterAll(() => rm(root, { recursive: true }));

  test("is ignored when it sorts after k8sd's file or is invalid", async () => {
    await put("zz-podman.conflist", '{"plugins":[{"type":"gone"}]}');
    await put("!notes.txt", '{"type":"gone"}');
    await put("!z-broken.conf", "{");
    expect(await foreignNetworkNotice(node)).toBeUndefined();
  });

  test("is reported when it sorts first and its plugin is missing", async () => {
    await put("!old.conflist", '{"plugins":[{"type":"bridge"},{"type":"gone"}]}');
    const notice = await foreignNetworkNotice(node);
    expect(notice?.message).toContain(`${join(root, "net.d/!old.conflist")} comes before`);
    expect(notice?.message).toContain("its plugin gone is missing");
    expect(notice?.harmless).toBeUndefined();
  });

  test("is reported as harmless when it works", async () => {
    await put("!old.conflist", '{"type":"bridge"}');
    expect(await foreignNetworkNotice(node)).toMatchObject({ reason: "ForeignNetwork", harmless: true });
  });

  test("is ignored when it extends k8sd's network", async () => {
    await put("!old.conflist", '{"type":"multus-shim"}');
    expect(await foreignNetworkNotice(node)).toBeUndefined();
  });
});
