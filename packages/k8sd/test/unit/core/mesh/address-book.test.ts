import { expect, test } from "vitest";
import { createAddressBook } from "../../../../src/core/mesh/address-book.ts";

test("address book returns new addresses first, survives a restart, and forgets removed nodes", () => {
  let saved: Parameters<Parameters<typeof createAddressBook>[0]["save"]>[0] = [];
  const cache = {
    load: () => saved,
    save: (peers: typeof saved) => {
      saved = peers;
    },
  };
  const book = createAddressBook(cache, () => book.save());
  book.setLedger([{ id: "a", addresses: ["old:1"] }]);
  expect(book.learn({ id: "a", incarnation: 5, addresses: ["new:1"] })).toBe(true);
  expect(book.learn({ id: "a", incarnation: 5, addresses: ["late:1"] })).toBe(false);
  expect(book.learn({ id: "stranger", incarnation: 5, addresses: ["x:1"] })).toBe(false);
  expect(book.of("a")).toEqual(["new:1", "old:1"]);
  const again = createAddressBook(cache, () => {});
  expect(again.of("a")).toEqual(["new:1", "old:1"]);
  // The ledger's addresses are newer than those announced before the restart.
  again.setLedger([{ id: "a", addresses: ["moved:1"] }]);
  expect(again.of("a")).toEqual(["moved:1", "new:1", "old:1"]);
  again.setLedger([]);
  expect(again.of("a")).toEqual([]);
});
