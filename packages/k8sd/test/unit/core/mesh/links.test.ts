import { describe, expect, test } from "vitest";
import { decodeLinks, encodeLinks, type Link, linkTo } from "../../../../src/core/mesh/links.ts";
import { WireError } from "../../../../src/core/mesh/wire.ts";

const second = 1_000;
const now = 1_700_000_000_000;
const alive = { state: "alive", since: now - 3_600 * second, rttMs: 0.4 } as const;
const problem = (from: number, to = 1) => {
  return { reason: "tcp", detail: "", since: now - from * second, at: now - to * second } as const;
};

describe("a link", () => {
  test("has a round-trip time, or a problem that lasts", () => {
    expect(linkTo("b", alive, undefined, now)).toEqual({ to: "b", rttMs: 0.4 });
    expect(linkTo("b", alive, problem(20), now)).toEqual({ to: "b", problem: "tcp" });
  });

  test("is unknown to a node that is away, has just returned, restarts or was not tried again", () => {
    expect(linkTo("b", { ...alive, state: "dead" }, problem(20), now)).toBeUndefined();
    expect(linkTo("b", { ...alive, since: now - 3 * second }, problem(600), now)).toBeUndefined();
    expect(linkTo("b", alive, problem(3), now)).toBeUndefined();
    expect(linkTo("b", alive, problem(600, 60), now)).toBeUndefined();
    expect(linkTo("b", { ...alive, rttMs: undefined }, undefined, now)).toBeUndefined();
  });
});

test("links survive the way to another node, and nothing else is read", () => {
  const links: readonly Link[] = [
    { to: "0f8fad5b-d9cb-469f-a165-70867728950e", rttMs: 12.345 },
    { to: "b", problem: "no-answer" },
  ];
  const bytes = encodeLinks(links);
  expect(decodeLinks(bytes)).toEqual(links);
  for (let size = 0; size < bytes.length; size++) expect(() => decodeLinks(bytes.subarray(0, size))).toThrow(WireError);
  expect(() => decodeLinks(Buffer.concat([bytes, Buffer.from([0])]))).toThrow(WireError);
});
