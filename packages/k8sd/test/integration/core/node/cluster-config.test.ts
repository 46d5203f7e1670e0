import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { emptyClusterConfig } from "../../../../src/core/config/types.ts";
import { createKnownConfig, type KnownClusterConfig } from "../../../../src/core/node/cluster-config.ts";
import { openNodeDb } from "../../../../src/core/node-db/node-db.ts";

let directory: string;
let file: string;
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), "cluster-config-"));
  file = join(directory, "node.db");
});
afterEach(() => rm(directory, { recursive: true, force: true }));

const known = (revision: number, domain: string): KnownClusterConfig => ({
  epoch: 1,
  revision,
  config: { ...emptyClusterConfig(), kubelet: { "cluster-domain": domain } },
});

test("the known configuration survives a restart and is deleted when the node leaves", () => {
  {
    using db = openNodeDb(file);
    const config = createKnownConfig(db);
    expect(config.current()).toBeUndefined();
    config.take(known(7, "a.local"));
  }
  using db = openNodeDb(file);
  const config = createKnownConfig(db);
  expect(config.current()).toEqual(known(7, "a.local"));
  config.forget();
  expect(config.current()).toBeUndefined();
  expect(createKnownConfig(db).current()).toBeUndefined();
});

test("listeners are called once for each change until they are removed", () => {
  using db = openNodeDb(file);
  const config = createKnownConfig(db);
  const heard: (string | undefined)[] = [];
  const end = config.onChange(({ config: { kubelet } }) => heard.push(kubelet["cluster-domain"]));
  config.take(known(7, "a.local"));
  config.take(known(7, "a.local"));
  config.take(known(9, "b.local"));
  end();
  config.take(known(11, "c.local"));
  expect(heard).toEqual(["a.local", "b.local"]);
});
