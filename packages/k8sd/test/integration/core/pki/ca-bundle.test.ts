import { rootCertificates } from "node:tls";
import { execa } from "execa";
import { describe, expect, test } from "vitest";
import { caBundleFault } from "../../../../src/core/pki/ca-bundle.ts";
import { pemDecode, pemEncode } from "../../../../src/core/pki/pem.ts";

async function certificate(options: string, curve = "prime256v1"): Promise<Buffer> {
  const argv = `req -x509 -nodes -keyout /dev/null -subj /CN=a_b -newkey ec -pkeyopt ec_paramgen_curve:${curve} ${options}`;
  const { stdout } = await execa("openssl", argv.trim().split(" "));
  return Buffer.concat(pemDecode("CERTIFICATE", stdout));
}

const faultOf = (der: Buffer) => caBundleFault(`${rootCertificates[0]}\n${pemEncode("CERTIFICATE", der)}`);
const patched = (der: Buffer, from: string, to: string) => Buffer.from(der.toString("hex").replaceAll(from, to), "hex");

describe("caBundleFault", () => {
  test("accepts the public roots, also without line breaks between them", () => {
    expect(caBundleFault(`${rootCertificates.map((pem) => pem.trim()).join("")}%`)).toBeUndefined();
  });

  test.each([
    ["-set_serial -5", undefined, "a negative serial number"],
    ["", "secp256k1", "an unsupported curve"],
    ["-pkeyopt ec_param_enc:explicit", undefined, "an unsupported curve"],
    ["-addext subjectKeyIdentifier=critical,hash", undefined, "2.5.29.14 marked as critical"],
  ])("refuses a certificate that openssl makes with '%s' and the curve %s", async (options, curve, fault) => {
    expect(faultOf(await certificate(options, curve))).toContain(fault);
  });

  test("refuses encodings that only OpenSSL reads", async () => {
    const der = await certificate("-addext 1.2.3.4.5=DER:0500 -addext 1.2.3.4.6=DER:0500");
    expect(faultOf(der)).toBeUndefined();
    expect(faultOf(Buffer.concat([der, Buffer.of(0)]))).toBe("is not a certificate in PEM");
    expect(faultOf(patched(der, "06042a030406", "06042a030405"))).toContain("1.2.3.4.5 twice");
    // Labels the UTF8String "a_b" as a PrintableString.
    expect(faultOf(patched(der, "0c03615f62", "1303615f62"))).toContain("an invalid character");
  });
});
