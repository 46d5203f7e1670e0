import { mkdir, mkdtempDisposable, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { rootCertificates } from "node:tls";
import { execa } from "execa";
import { expect, test } from "vitest";

const countAuthorities = 'console.log(process.getBuiltinModule("node:tls").getCACertificates("default").length);';

test.each(["k8sd", "k8s-datastore"])("%s trusts the system's CAs beside those of Node.js", async (name) => {
  await using snap = await mkdtempDisposable(join(tmpdir(), "k8sd-cas-"));
  for (const directory of ["bin", "lib", "empty"]) await mkdir(join(snap.path, directory));
  await symlink(process.execPath, join(snap.path, "bin/node"));
  await writeFile(join(snap.path, `lib/${name}.js`), countAuthorities);
  const store = join(snap.path, "ca-certificates.crt");
  const key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", join(snap.path, "key")];
  await execa("openssl", ["req", "-x509", ...key, "-subj", "/CN=Company CA", "-out", store]);
  // OpenSSL's variables move the system's store.
  const env = { SNAP: snap.path, SSL_CERT_FILE: store, SSL_CERT_DIR: join(snap.path, "empty") };
  const { stdout } = await execa(join(import.meta.dirname, "../../../snap/bin", name), { env, extendEnv: false });
  expect(Number(stdout)).toBe(rootCertificates.length + 1);
});
