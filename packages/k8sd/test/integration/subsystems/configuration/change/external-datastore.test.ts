import { once } from "node:events";
import { mkdir, mkdtemp, rm } from "node:fs/promises";
import { type AddressInfo, createServer } from "node:net";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { createEtcdClient } from "@k8sd/datastore/client/client.ts";
import { writeFileAtomic } from "@k8sd/lib/write-file.ts";
import { describe, expect, onTestFinished, test } from "vitest";
import { startEngine, temporaryFolder } from "../../../../../../datastore/test/support/engine-process.ts";
import { emptyClusterConfig } from "../../../../../src/core/config/types.ts";
import { createPaths } from "../../../../../src/core/host/paths.ts";
import { createLedger } from "../../../../../src/core/ledger/ledger.ts";
import { sealClusterSecrets } from "../../../../../src/core/secrets/cluster-secrets.ts";
import { createSeal } from "../../../../../src/core/secrets/seal.ts";
import {
  checkServers,
  readExternalAccess,
  splitAccess,
  withAccess,
} from "../../../../../src/subsystems/configuration/change/external-datastore.ts";
import { aBootstrapInput } from "../../../../support/bootstrap-input.ts";

const signal = () => AbortSignal.timeout(240_000);

async function aNode() {
  const root = await mkdtemp(join(tmpdir(), "k8sd-configure-"));
  onTestFinished(() => rm(root, { recursive: true, force: true }));
  return createPaths({ root, snap: join(root, "snap"), snapCommon: join(root, "common") });
}

describe("the servers of an external datastore", () => {
  /** @returns the URL of a datastore with the data of a cluster */
  async function datastoreOf(id: string): Promise<string> {
    const folder = await temporaryFolder();
    const engine = await startEngine(["--data-dir", folder.path, "--listen-client-urls", "http://127.0.0.1:0"]);
    onTestFinished(async () => {
      await engine[Symbol.asyncDispose]();
      await folder[Symbol.asyncDispose]();
    });
    await using datastore = createEtcdClient({ endpoints: [engine.endpoint] });
    const member = { id: "founder", name: "n1", addresses: [], k8sdAddress: "", role: "control-plane" } as const;
    const cluster = { id, epoch: 1, createdAt: 0 };
    await createLedger(datastore).found({ cluster, member, config: emptyClusterConfig() }, signal());
    return engine.endpoint;
  }

  /** The node's membership in the cluster "a". */
  async function change(from: string, to: readonly string[]): Promise<void> {
    const datastore = { engine: "external", endpoints: [from], ca: false, clientCertificate: false } as const;
    const [before, after] = [[from], to].map((servers) => ({
      ...emptyClusterConfig(),
      datastore: { type: "external", "external-servers": [...servers] },
    }));
    if (before === undefined || after === undefined) return;
    const { spec } = aBootstrapInput({ kubernetes: false });
    await checkServers({ before, after }, {}, { clusterId: "a", spec: { ...spec, datastore } }, signal());
  }

  test("must have the cluster's data", async () => {
    const [own, other] = await Promise.all(["a", "b"].map(datastoreOf));
    const deaf = createServer((socket) => socket.destroy()).listen(0, "127.0.0.1");
    onTestFinished(() => void deaf.close());
    await once(deaf, "listening");
    const silent = `http://127.0.0.1:${(deaf.address() as AddressInfo).port}`;
    await expect(change(own ?? "", [own?.replace("127.0.0.1", "localhost") ?? ""])).resolves.toBeUndefined();
    await expect(change(own ?? "", [own ?? "", other ?? ""])).rejects.toThrow("does not hold the data of this cluster");
    await expect(change(own ?? "", [silent])).rejects.toThrow(`${silent} does not answer`);
    await expect(change(own ?? "", [])).rejects.toThrow("prevented update of datastore servers: value has changed");
  });
});

test("repeated certificates of an external datastore are not a change", async () => {
  const paths = await aNode();
  await mkdir(dirname(paths.clusterSecrets), { recursive: true });
  const seal = createSeal(Buffer.alloc(32));
  const secrets = {
    "ca-key": "another secret",
    "datastore-ca-crt": "authority\n",
    "datastore-client-crt": "certificate\n",
    "datastore-client-key": "key\n",
  };
  await writeFileAtomic({ path: paths.clusterSecrets, content: sealClusterSecrets(secrets, seal), mode: 0o600 });
  const datastore = { engine: "external", endpoints: [], ca: true, clientCertificate: true } as const;
  const { spec } = aBootstrapInput({ kubernetes: false });
  const config = { ...emptyClusterConfig(), datastore: { type: "external" } };
  const access = await readExternalAccess(
    config,
    { spec: { ...spec, paths, datastore } },
    createSeal(Buffer.alloc(32)),
  );
  const seen = withAccess(config, access);
  expect(seen.datastore).toEqual({
    type: "external",
    "external-ca-crt": "authority\n",
    "external-client-crt": "certificate\n",
    "external-client-key": "key\n",
  });
  const again = { ...seen, datastore: { ...seen.datastore, "external-client-key": "key" } };
  expect(splitAccess(again, access)).toEqual({ rest: config, given: {} });
  const renewed = { ...seen, datastore: { ...seen.datastore, "external-ca-crt": "another" } };
  expect(splitAccess(renewed, access)).toEqual({ rest: config, given: { "datastore-ca-crt": "another" } });
});
