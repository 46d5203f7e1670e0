import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { withNftSession } from "../../../../src/core/host/nft-session.ts";
import { standInPrograms } from "../../../support/stand-in-programs.ts";

/** A stand-in for nft, which notes each of its starts. */
const nft = `echo "$*" >>"\${0%/*}/starts"
[ "$2" = --interactive ] || exit 1
while read -r line; do
  case $line in
    describe*) echo "payload expression, datatype ipv4_addr (IPv4 address)" ;;
    *missing*) echo "Error: No such file or directory" >&2 ;;
    *) echo "did $line" ;;
  esac
done`;

test("checks start nft only once, and a refused command runs in the usual way", async () => {
  await using stack = new AsyncDisposableStack();
  const { run: plain, directory } = await standInPrograms(stack, { nft });
  const stop = new AbortController();
  stack.defer(() => stop.abort());
  const run = withNftSession(plain, { PATH: directory });
  const check = (command: string) => run(["nft", "--check", command], { signal: stop.signal, okExitCodes: [1] });
  const results = await Promise.all(["one", "two", "missing"].map(check));
  expect(results).toMatchObject([{ stdout: "did one\n" }, { stdout: "did two\n" }, { exitCode: 1 }]);
  expect(await readFile(join(directory, "starts"), "utf8")).toBe("--check --interactive\n--check missing\n");
});
