import { createPrivateKey, X509Certificate } from "node:crypto";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { AppError } from "@k8sd/lib/app-error.ts";
import { expect, test } from "vitest";
import { seededRandom } from "../../../../../lib/test/support/random.ts";
import { authorityTable } from "../../../../src/core/pki/authority-table.ts";
import { issueCertificate } from "../../../../src/core/pki/certificate.ts";
import { certificateRow } from "../../../../src/core/pki/certificate-table.ts";
import { createCsr } from "../../../../src/core/pki/csr.ts";
import { generateKey, privateKeyPem, publicKeyOf } from "../../../../src/core/pki/keys.ts";
import { lifetimes } from "../../../../src/core/pki/lifetimes.ts";
import { altNames, noNames } from "../../../../src/core/pki/name-encoding.ts";
import { pemDecode } from "../../../../src/core/pki/pem.ts";
import { signRequest } from "../../../../src/core/pki/sign-request.ts";
import { checkPair, readAuthority } from "../../../../src/core/pki/supplied.ts";
import { createBreaker } from "./malformed.ts";
import { aNode, cluster, leaf, now } from "./support.ts";

/** Few in `npm test`. HACKING.md has the long run. */
const count = Number(process.env.K8SD_CERTIFICATES ?? 300);
const seed = Number(process.env.K8SD_SEED ?? 1);

const node = aNode({ extraSans: [] });
const root = {
  certificate: new X509Certificate(cluster["ca-crt"] ?? ""),
  privateKey: createPrivateKey(cluster["ca-key"] ?? ""),
};
const own = leaf({ dns: ["n1"] });

function aChain() {
  const [middleKey, key] = [generateKey(), generateKey()];
  const base = { now, lifetimeMs: lifetimes.leaf };
  const middle = issueCertificate(
    {
      ...base,
      subject: { commonName: "middle" },
      names: noNames,
      publicKey: publicKeyOf(middleKey),
      usages: "authority",
    },
    root,
  );
  const end = issueCertificate(
    {
      ...base,
      subject: { commonName: "n1" },
      names: altNames(["n1"], []),
      publicKey: publicKeyOf(key),
      usages: ["server"],
    },
    { certificate: new X509Certificate(middle), privateKey: middleKey },
  );
  return { certificate: end + middle, key: privateKeyPem(key) };
}

const chain = aChain();
const request = createCsr(
  { commonName: "system:node:n1", organization: "system:nodes" },
  altNames(["n1"], ["10.0.0.5"]),
  generateKey(),
);

const kubelet = certificateRow("kubelet");
const pairOf = (certificate: string, key: string) =>
  checkPair(kubelet, { "kubelet-crt": certificate, "kubelet-key": key }, { node, trusted: [root.certificate], now });
const secretOf = (pem: string) => createPrivateKey(pem).export({ format: "jwk" }).d;
const [authority] = authorityTable;

/** A text that is accepted, and a function that reads such texts and returns what the node would use. */
const readers: readonly (readonly [what: string, valid: string, read: (text: string) => string | undefined])[] = [
  ["certificate", own.certificate, (text) => pairOf(text, own.key)?.certificate],
  ["chain", chain.certificate, (text) => pairOf(text, chain.key)?.certificate],
  [
    "key",
    own.key,
    (text) => {
      const key = pairOf(own.certificate, text)?.key ?? "";
      // The same key can be written in several ways.
      return secretOf(key) === secretOf(own.key) ? own.key : key;
    },
  ],
  [
    "request",
    request,
    (text) => {
      signRequest("kubelet", text, { node, role: "worker", authority: root, now });
      return text;
    },
  ],
  [
    "CA",
    cluster["ca-crt"] ?? "",
    (text) => {
      const read = authority && readAuthority(authority, { "ca-crt": text, "ca-key": cluster["ca-key"] }, now);
      // With another key ID, it counts as signed by another CA, whose certificate nobody needs.
      const isCross = read?.trusted.some((certificate) => !certificate.checkIssued(certificate));
      return isCross ? cluster["ca-crt"] : read?.pem;
    },
  ],
];

/** Every byte that is signed is as it was, so the text is not malformed. */
function isIntact(valid: string, text = ""): boolean {
  const blocks = (pem: string) =>
    ["CERTIFICATE", "CERTIFICATE REQUEST", "EC PRIVATE KEY"].flatMap((label) =>
      pemDecode(label, pem).map((der) => der.toString("hex")),
    );
  const known = blocks(text);
  return blocks(valid).every((der) => known.includes(der));
}

test("malformed certificates, chains, keys and requests are refused with a reason, and take no memory", {
  timeout: 60_000 + 60 * count,
}, () => {
  for (const [what, valid, read] of readers) expect(() => read(valid), what).not.toThrow();
  const random = seededRandom(seed);
  const malformed = createBreaker(
    random,
    readers.map(([, valid]) => valid),
  );
  const wrong: string[] = [];
  const readMany = (number: number): void => {
    for (let index = 0; index < number; index += 1) {
      const [what, valid, read] = readers[index % readers.length] as (typeof readers)[number];
      const text = malformed(valid);
      try {
        if (!isIntact(valid, read(text))) wrong.push(`accepted ${what}: ${text}`);
      } catch (error) {
        const isReason = error instanceof AppError && /^cannot .{3,60}: ./.test(error.message);
        if (!isReason || !["invalid", "forbidden"].includes(error.kind)) wrong.push(`${error} for ${what}: ${text}`);
      }
    }
  };
  readMany(count / 2);
  const before = usedMemory();
  readMany(count / 2);
  expect(usedMemory() - before).toBeLessThan(4 * 1024 * 1024);
  expect(wrong).toEqual([]);
});

/** Memory in use after a garbage collection, also that of OpenSSL's objects. */
function usedMemory(): number {
  setFlagsFromString("--expose-gc");
  (runInNewContext("gc") as () => void)();
  const { heapUsed, external } = process.memoryUsage();
  return heapUsed + external;
}
