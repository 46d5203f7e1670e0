import { join } from "node:path";
import { writeFileAtomic } from "@k8sd/lib/write-file.ts";
import { expect, test } from "vitest";
import { createPaths } from "../../../../src/core/host/paths.ts";
import { completeNodePki, kubeconfigFiles } from "../../../../src/core/node/pki.ts";
import { sealClusterSecrets } from "../../../../src/core/secrets/cluster-secrets.ts";
import { createSealFile } from "../../../../src/core/secrets/seal.ts";
import { certificateMetrics, certificatesStatus } from "../../../../src/subsystems/certificates/status.ts";
import { aPreparation } from "../../../support/bootstrap-input.ts";
import { createTestHost } from "../../../support/fake-host.ts";

test("certs-status and the metrics read all certificates, also without one for the external datastore", async () => {
  await using host = await createTestHost();
  const { root, snap, snapCommon } = host.paths;
  const config = { "datastore-type": "external" as const, "datastore-servers": ["http://192.0.2.1:2379"] };
  const paths = createPaths({ root, snap, snapCommon });
  const node = aPreparation({ kubernetes: true, paths, config }).input;
  const pki = completeNodePki(node, {}, new Date());
  const seal = createSealFile(host.paths.sealKey);
  const sealed = { path: paths.clusterSecrets, content: sealClusterSecrets(pki.cluster, await seal()), mode: 0o600 };
  for (const file of [...pki.files, ...kubeconfigFiles(node.spec, pki), sealed]) await writeFileAtomic(file);
  const names = async (): Promise<readonly string[]> => {
    const { certificates } = await certificatesStatus({ host, member: () => ({ node }) as never, seal });
    return certificates.map(({ name }) => name);
  };
  const metrics = await certificateMetrics(node);
  // Also k8sd's own API, whose certificate no CA signs.
  for (const name of ["apiserver", "kubelet.conf", "cluster", "server"])
    expect(metrics).toMatch(
      new RegExp(`^k8sd_certificate_expiry_timestamp_seconds\\{certificate="${name}"\\} \\d{10}`, "m"),
    );
  const own = await names();
  expect(own).toContain("apiserver");
  expect(own).not.toContain("client");
  const client = {
    path: join(paths.etcdPki, "client.crt"),
    content: pki.pairs.apiserver?.certificate ?? "",
    mode: 0o600,
  };
  await writeFileAtomic(client);
  expect(await names()).toEqual([...own, "client"]);
});
