import { expect, test } from "vitest";
import { createFrameReader, frame } from "../../../../src/core/mesh/frames.ts";

test("frame reader joins split frames and rejects frames that are too long", () => {
  const got: string[] = [];
  const readFrames = createFrameReader(10, (message) => got.push(Buffer.from(message).toString()));
  const bytes = Buffer.concat([frame(Buffer.from("one")), frame(Buffer.from("")), frame(Buffer.from("three"))]);
  for (const byte of bytes) expect(readFrames(Uint8Array.of(byte))).toBe(true);
  expect(got).toEqual(["one", "", "three"]);
  expect(readFrames(frame(new Uint8Array(11)))).toBe(false);
});
