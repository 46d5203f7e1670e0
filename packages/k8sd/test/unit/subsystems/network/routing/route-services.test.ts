import { expect, test } from "vitest";
import { routeServices } from "../../../../../src/subsystems/network/routing/route-services.ts";
import { aBootstrapInput } from "../../../../support/bootstrap-input.ts";

const { spec } = aBootstrapInput({ kubernetes: true });

/** The commands on a machine with or without a route to Services. */
async function commands(hasRoute: boolean): Promise<readonly string[]> {
  const ran: string[] = [];
  const host = {
    interfaces: () => [
      { name: "eth0", addresses: [{ address: "192.0.2.10", family: 4 as const, prefix: 24, internal: false }] },
    ],
    run: async (argv: readonly string[]) => {
      ran.push(argv.join(" "));
      return { exitCode: argv.includes("get") && !hasRoute ? 2 : 0, stdout: "", stderr: "" };
    },
  };
  const controller = routeServices(
    () => spec,
    host,
    async () => "",
  );
  // The second run finds the same routes, and starts nothing.
  for (const _run of [1, 2]) await controller.reconcile(AbortSignal.timeout(10_000));
  return ran;
}

test("only a machine without a gateway gets a route to Services", async () => {
  const look = "ip -4 route get 10.152.183.1";
  expect(await commands(true)).toEqual([look]);
  expect(await commands(false)).toEqual([look, "ip -4 route replace 10.152.183.0/24 dev eth0 proto 107"]);
});
