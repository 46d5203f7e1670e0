import { createHash } from "node:crypto";
import { describe, expect, test } from "vitest";
import { type S3Request, signed } from "../../../../../src/subsystems/backup/s3/sign.ts";
import { partsOf } from "../../../../../src/subsystems/backup/s3/upload.ts";
import {
  completionOf,
  parseError,
  parseList,
  parseUploadId,
  parseUploads,
} from "../../../../../src/subsystems/backup/s3/xml.ts";

const sha256 = (text: string): string => createHash("sha256").update(text).digest("hex");
const credentials = {
  accessKeyId: "AKIAIOSFODNN7EXAMPLE",
  secretAccessKey: "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY",
};
const at = new Date("2013-05-24T00:00:00Z");
const host = "examplebucket.s3.amazonaws.com";
const empty: S3Request = { method: "GET", host, path: "/", query: {}, headers: {}, bodyHash: sha256("") };

/** The examples of the Amazon S3 API reference, "Authenticating Requests: Using the Authorization Header". */
describe("signed", () => {
  test.each<[string, S3Request, string]>([
    [
      "of a part of an object",
      { ...empty, path: "/test.txt", headers: { range: "bytes=0-9" } },
      "f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41",
    ],
    [
      "of an upload",
      {
        ...empty,
        method: "PUT",
        path: "/test$file.text",
        headers: { date: "Fri, 24 May 2013 00:00:00 GMT", "x-amz-storage-class": "REDUCED_REDUNDANCY" },
        bodyHash: sha256("Welcome to Amazon S3."),
      },
      "98ad721746da40c64f1a55b78f14c238d841ea1380cd77a1b5971af0ece108bd",
    ],
    [
      "of a query",
      { ...empty, query: { "max-keys": "2", prefix: "J" } },
      "34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7",
    ],
  ])("signs the published example of %s", async (_, request, signature) => {
    const { headers } = await signed(request, credentials, "us-east-1", at);
    expect(headers.Authorization).toMatch(new RegExp(`Signature=${signature}$`));
  });

  test("encodes names as the store decodes them", async () => {
    const request = { ...empty, path: "/b/a b+%/(c)*'!~.é", query: { prefix: "a/b", "list-type": "2" } };
    const { path } = await signed(request, credentials, "us-east-1", at);
    expect(path).toBe("/b/a%20b%2B%25/%28c%29%2A%27%21~.%C3%A9?list-type=2&prefix=a%2Fb");
  });
});

describe("the XML of a store", () => {
  const document = (root: string, content: string) =>
    Buffer.from(`<?xml version="1.0" encoding="UTF-8"?>\n<${root} xmlns="urn:s3">\n${content}\n</${root}>\n`);
  const entry = (key: string) => `<Contents><Key>${key}</Key><Size>3</Size></Contents>`;

  test.each([
    ["a&amp;b&lt;&gt;&quot;&apos;", `a&b<>"'`],
    ["&#34;a&#x27;&#x1F600;", `"a'😀`],
    ["&amp;lt;&amp;#34;&amp;nbsp;", "&lt;&#34;&nbsp;"],
    [" é ", " é "],
    ["007", "007"],
    ["1e3", "1e3"],
    ["true", "true"],
  ])("keeps the key %j as text", async (written, key) => {
    const list = await parseList(document("ListBucketResult", entry(written)));
    expect(list).toEqual({ objects: [{ key, bytes: 3 }], next: undefined });
  });

  test("gives a full page of escaped keys, and the next page's token", async () => {
    const more = "<IsTruncated>true</IsTruncated><NextContinuationToken>0012</NextContinuationToken>";
    const entries = entry("&quot;a&amp;b&#34;".repeat(20)).repeat(1000);
    const { objects, next } = await parseList(document("ListBucketResult", more + entries));
    expect([objects.length, objects.at(-1)?.key, next]).toEqual([1000, '"a&b"'.repeat(20), "0012"]);
  });

  test("gives no objects for an empty bucket", async () => {
    expect(await parseList(document("ListBucketResult", ""))).toEqual({ objects: [], next: undefined });
  });

  test("keeps numeric upload IDs as text", async () => {
    const upload = "<Key>1.0</Key><UploadId>012345678901234567890</UploadId>";
    expect(await parseUploadId(document("InitiateMultipartUploadResult", upload))).toBe("012345678901234567890");
    const uploads = await parseUploads(document("ListMultipartUploadsResult", `<Upload>${upload}</Upload>`));
    expect(uploads).toEqual([{ key: "1.0", id: "012345678901234567890" }]);
  });

  test("gives the code of an error, also after the white space that keeps a connection open", async () => {
    const xml = Buffer.concat([Buffer.from(" \n"), document("Error", "<Code>SlowDown</Code><Message>503</Message>")]);
    expect(await parseError(xml)).toEqual({ code: "SlowDown", message: "503" });
  });

  test.each(["", "Bad Gateway", "<html><body><hr>502</body></html>", "<!-- <"])(
    "gives no code for %j",
    async (page) => {
      expect(await parseError(Buffer.from(page))).toEqual({ code: undefined, message: undefined });
    },
  );

  test("escapes the ETags of a completed upload", async () => {
    expect(await completionOf(['"a"'])).toBe(
      "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>&quot;a&quot;</ETag></Part></CompleteMultipartUpload>",
    );
  });
});

test("partsOf splits a file into at most 10,000 equal parts", () => {
  const mebibyte = 1024 ** 2;
  const sizes = (size: number): readonly number[] => partsOf(size, 16 * mebibyte).map(({ bytes }) => bytes);
  expect(sizes(33 * mebibyte)).toEqual([16 * mebibyte, 16 * mebibyte, mebibyte]);
  const large = 5 * 1024 ** 4;
  const parts = partsOf(large, 16 * mebibyte);
  expect(parts.length).toBeLessThanOrEqual(10_000);
  expect(
    parts.every(
      ({ number, from, bytes }, at) => number === at + 1 && from === at * (parts[0]?.bytes ?? 0) && bytes > 0,
    ),
  ).toBe(true);
  expect(sizes(large).reduce((sum, bytes) => sum + bytes, 0)).toBe(large);
});
