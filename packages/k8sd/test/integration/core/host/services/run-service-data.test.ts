import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { execa } from "execa";
import { afterEach, beforeEach, describe, expect, test } from "vitest";

const runService = join(import.meta.dirname, "../../../../../../../snap/bin/run-service");

let base: string;
beforeEach(async () => {
  base = await mkdtemp(join(tmpdir(), "k8sd-run-service-"));
});
afterEach(() => rm(base, { recursive: true }));

async function write(path: string, content = ""): Promise<void> {
  await mkdir(dirname(join(base, path)), { recursive: true });
  await writeFile(join(base, path), content, { mode: 0o755 });
}

/** Returns the arguments with which the service starts, or the reason why it does not. */
async function run(name: string, ...args: string[]): Promise<string> {
  await write(`bin/${name}`, '#!/bin/sh\necho "runs $*"\n');
  await write(`args/${name}`, args.join("\n"));
  const { all } = await execa(runService, [name], { env: { SNAP: base, SNAP_COMMON: base }, reject: false, all: true });
  return all;
}

describe("run-service", () => {
  test("lets k8s-datastore create a store only for an operation", async () => {
    expect(await run("k8s-datastore")).toBe("runs --must-exist");
    expect(await run("k8s-datastore", "--initial-revision=7")).toBe("runs --initial-revision=7");
    await write("lock/new-datastore");
    expect(await run("k8s-datastore", "--name=a")).toBe("runs --name=a");
  });

  test("lets etcd start without data only for an operation", async () => {
    const data = `--data-dir=${base}/data`;
    expect(await run("etcd")).toContain("has no --data-dir");
    expect(await run("etcd", data, "--initial-cluster-state=new")).toBe(
      `cannot run etcd: its WAL in ${base}/data/member/wal is missing`,
    );
    expect(await run("etcd", data, "--initial-cluster-state=existing")).toContain("is missing");
    await write("data/member/wal/0-0.wal", "entries");
    expect(await run("etcd", data)).toMatch(/^runs/);
    expect(await run("etcd", data, `--wal-dir=${base}/disk`)).toContain(`${base}/disk is missing`);
    await write("lock/new-datastore");
    expect(await run("etcd", `--data-dir=${base}/new`)).toMatch(/^runs/);
  });

  test("starts containerd beside its layers only with both databases", async () => {
    const start = () => run("containerd", `--root=${base}`);
    expect(await start()).toMatch(/^runs/);
    await write("io.containerd.snapshotter.v1.overlayfs/snapshots/1/fs");
    expect(await start()).toContain("meta.db is missing or empty");
    await write("io.containerd.metadata.v1.bolt/meta.db", "pages");
    expect(await start()).toContain("metadata.db is missing or empty");
    await write("io.containerd.snapshotter.v1.overlayfs/metadata.db", "pages");
    expect(await start()).toMatch(/^runs/);
  });
});
