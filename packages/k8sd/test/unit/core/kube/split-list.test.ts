import { expect, test } from "vitest";
import { splitList } from "../../../../src/core/kube/split-list.ts";

const items = [{ a: 'ü"}]\\', b: [{ c: [] }] }, {}, { d: "{[" }];
const metadata = { resourceVersion: "7" };

test.each([
  [{ kind: "List", metadata, items }, items],
  [{ items, metadata }, items],
  [{ metadata, items: null }, []],
])("splits a list wherever its parts end: %#", (list, expected) => {
  const bytes = Buffer.from(JSON.stringify(list, undefined, 1));
  for (let size = 1; size <= bytes.length; size++) {
    const found: unknown[] = [];
    const splitter = splitList((text) => found.push(JSON.parse(text)));
    for (let at = 0; at < bytes.length; at += size) splitter.write(bytes.subarray(at, at + size));
    expect(found).toEqual(expected);
    expect(JSON.parse(splitter.end()).metadata).toEqual(metadata);
  }
});
