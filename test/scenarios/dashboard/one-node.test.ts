import { describe, expect, test } from "vitest";
import { becomesReady, bootstrap, k8s } from "../../expect-node.ts";
import { createFaultPoints, faultEnvironment } from "../../faults/points.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import { createNode } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { openDashboard } from "./open-dashboard.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

describe.skipIf(reason !== undefined)("k8s dashboard", () => {
  test("shows the node in a browser, and an operation while it runs", async () => {
    const staged = await stagedForTests();
    await using host = await createNode({ staged, name: "db-1", flags: ["--agent-only"], env: faultEnvironment });
    await bootstrap(host);
    await becomesReady(host);
    await using dashboard = await openDashboard(host);
    const { page } = dashboard;
    await page.getByRole("row", { name: "db-1" }).first().waitFor();

    await host.run("k8s", "snapshot", "key", "--out", "/root/snapshots.key");
    const points = createFaultPoints(host);
    await points.hold(1, "before-run");
    const saving = k8s(host, ["snapshot", "save"]);
    const operation = page.locator("#running li").getByText("snapshot", { exact: true });
    await operation.waitFor();
    await points.clear();
    expect(await saving).toMatchObject({ exitCode: 0 });
    await operation.waitFor({ state: "detached" });
    expect(await page.pageErrors()).toEqual([]);
  });
});
