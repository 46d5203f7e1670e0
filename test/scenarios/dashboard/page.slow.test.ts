import { stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import axe from "axe-core";
import type { Browser, BrowserContextOptions, Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { type DashboardServer, serveDashboard } from "../../../packages/cli/src/dashboard/serve.ts";
import type { ClusterView } from "../../../packages/cli/src/dashboard/view.ts";
import { startChromium } from "./chromium.ts";
import { calmView, largeView, troubledView } from "./views.ts";

let browser: Browser;

beforeAll(async () => {
  browser = await startChromium();
});

afterAll(() => browser?.close());

interface Opened extends AsyncDisposable {
  readonly page: Page;
  readonly server: DashboardServer;
  send(view: ClusterView): void;
  /** Errors of scripts, and what the content security policy refused. */
  readonly complaints: readonly string[];
}

async function open(view: ClusterView, options: BrowserContextOptions = {}): Promise<Opened> {
  let latest = JSON.stringify(view);
  const viewers = new Set<(view: string) => void>();
  const feed = {
    watch(show: (view: string) => void) {
      viewers.add(show);
      show(latest);
      return () => void viewers.delete(show);
    },
  };
  const server = await serveDashboard(feed, 0);
  const context = await browser.newContext({ viewport: { width: 1280, height: 800 }, ...options });
  const page = await context.newPage();
  const complaints: string[] = [];
  page.on("pageerror", (error) => complaints.push(error.message));
  page.on("console", (message) => {
    if (message.text().includes("Content Security Policy")) complaints.push(message.text());
  });
  page.on("dialog", (dialog) => complaints.push(dialog.message()));
  await page.goto(server.link);
  await page.getByRole("heading", { level: 1, name: view.summary }).waitFor();
  return {
    page,
    server,
    send(next) {
      latest = JSON.stringify(next);
      for (const show of viewers) show(latest);
    },
    complaints,
    async [Symbol.asyncDispose]() {
      await context.close();
      server.close();
    },
  };
}

async function findings(page: Page): Promise<readonly string[]> {
  await page.evaluate(axe.source);
  const { violations } = await page.evaluate<{ violations: { id: string; nodes: { html: string }[] }[] }>("axe.run()");
  return violations.map(({ id, nodes }) => `${id}: ${nodes.map(({ html }) => html).join(" ")}`);
}

describe("first screen", () => {
  test("names each problem and the operation under way, with its command, until it is gone", async () => {
    await using opened = await open(troubledView());
    const { page, send, complaints } = opened;
    const items = {
      "db-3": "sudo k8s mesh",
      "Certificate kubelet": "sudo k8s certs csr kubelet",
      join: "sudo k8s operations follow op-41",
    };
    for (const [subject, command] of Object.entries(items)) {
      const item = page.getByRole("listitem").filter({ has: page.getByText(subject, { exact: true }) });
      expect(await item.locator("code").textContent()).toBe(command);
      const box = await item.boundingBox();
      expect((box?.y ?? Infinity) + (box?.height ?? 0)).toBeLessThan(800);
    }
    send(calmView());
    await page.getByRole("heading", { name: "All is well" }).waitFor();
    expect(await page.getByRole("listitem").count()).toBe(0);
    expect(complaints).toEqual([]);
  });

  test("copies a command by keyboard", async () => {
    await using opened = await open(troubledView(), { permissions: ["clipboard-read", "clipboard-write"] });
    const { page } = opened;
    await page.keyboard.press("Tab");
    await page.keyboard.press("Enter");
    await page.getByText("Copied").waitFor();
    expect(await page.evaluate("navigator.clipboard.readText()")).toBe("sudo k8s mesh");
  });
});

describe("accessibility", () => {
  const views = { troubled: troubledView, calm: calmView, large: () => largeView(0) };
  for (const colorScheme of ["light", "dark"] as const) {
    for (const width of [1280, 390]) {
      test(`axe finds nothing in ${colorScheme} colours at ${width} pixels, and nothing is cut off`, async () => {
        await using opened = await open(troubledView(), { colorScheme, viewport: { width, height: 800 } });
        const { page, send, server, complaints } = opened;
        for (const [name, view] of Object.entries(views)) {
          send(view());
          await page.getByRole("heading", { level: 1, name: view().summary }).waitFor();
          expect(await findings(page), name).toEqual([]);
          expect(await page.evaluate("document.documentElement.scrollWidth"), name).toBe(width);
        }
        server.close();
        await page.locator("#connection").waitFor();
        expect(await findings(page), "without connection").toEqual([]);
        expect(complaints).toEqual([]);
      });
    }
  }

  test("announces another state, and no other measured values", async () => {
    await using opened = await open(largeView(0));
    const { page, send } = opened;
    const announcement = page.getByRole("status");
    send(largeView(1));
    await page.getByText("0.3 ms", { exact: true }).first().waitFor();
    expect(await announcement.textContent()).toBe("");
    send(troubledView());
    await expect.poll(() => announcement.textContent()).toBe("2 problems, db-3, Certificate kubelet");
  });
});

test("shows texts of users as they were typed", async () => {
  const typed = `<script>alert("x")</script> 'a' "b" & <img src=x onerror=alert(1)> {{1}}`;
  const view = calmView();
  const hostile: ClusterView = {
    ...view,
    node: typed,
    summary: "1 problem",
    problems: [{ state: "failed", subject: typed, message: typed, command: typed }],
    sections: view.sections.map((section) => ({ ...section, note: typed, rows: [{ cells: [typed, typed, typed] }] })),
  };
  await using opened = await open(hostile);
  const { page, complaints } = opened;
  expect(await page.locator("#problems strong").textContent()).toBe(typed);
  expect(await page.locator("#problems p").textContent()).toBe(typed);
  expect(await page.locator("#problems code").textContent()).toBe(typed);
  expect(await page.locator("tbody th").allTextContents()).toEqual(view.sections.map(() => typed));
  expect(await page.title()).toContain(typed);
  expect(await page.locator("img, main script").count()).toBe(0);
  expect(complaints).toEqual([]);
});

describe("update", () => {
  test("keeps the focus, the selection and the scroll position", async () => {
    await using opened = await open(largeView(0));
    const { page, send } = opened;
    const more = page.getByRole("button", { name: "Show all 200" });
    await more.click();
    const last = page.getByRole("rowheader", { name: "node-200" });
    await last.scrollIntoViewIfNeeded();
    await last.selectText();
    await page
      .getByRole("button", { name: "Show fewer" })
      .evaluate("(button) => button.focus({ preventScroll: true })");
    const state = "[getSelection().toString(), document.activeElement.textContent, scrollY]";
    const before = await page.evaluate(state);
    expect(before).toEqual(["node-200", "Show fewer", expect.any(Number)]);
    send(largeView(1));
    await page.getByRole("row", { name: "node-200" }).getByText("4.6 ms").waitFor();
    expect(await page.evaluate(state)).toEqual(before);
  });

  test("moves the focus to the headline when the focused problem is gone", async () => {
    await using opened = await open(troubledView());
    const { page, send } = opened;
    await page.keyboard.press("Tab");
    send(calmView());
    await expect.poll(() => page.evaluate("document.activeElement.id")).toBe("summary");
  });

  test("of 200 nodes takes less than 50 ms of script, and the first view less than a second", async () => {
    await using opened = await open(largeView(0));
    const { page, send } = opened;
    await page.getByRole("button", { name: "Show all 200" }).click();
    const session = await page.context().newCDPSession(page);
    // Counts the processor time of the page's thread, so that a busy machine does not matter.
    await session.send("Performance.enable", { timeDomain: "threadTicks" });
    const scriptMs = async (): Promise<number> => {
      const { metrics } = await session.send("Performance.getMetrics");
      return (metrics.find(({ name }) => name === "ScriptDuration")?.value ?? Number.NaN) * 1000;
    };
    const rounds = 10;
    const before = await scriptMs();
    for (let round = 1; round <= rounds; round += 1) {
      send(largeView(round));
      await page
        .getByRole("row")
        .nth(1)
        .getByText(`${((round * 3) % 90) / 10} ms`, { exact: true })
        .waitFor();
    }
    expect((await scriptMs()) - before).toBeLessThan(50 * rounds);

    const loads: number[] = [];
    for (let load = 0; load < 3; load += 1) {
      await page.reload();
      await page.getByRole("rowheader", { name: "OK node-1", exact: true }).waitFor();
      loads.push(await page.evaluate<number>("performance.getEntriesByName('first-view')[0].startTime"));
    }
    expect(Math.min(...loads)).toBeLessThan(1000);
  });
});

test("draws the only value of a node that has just started", async () => {
  const view = calmView();
  const plots = view.plots.map((plot) => ({ ...plot, times: plot.times.slice(-1), values: plot.values.slice(-1) }));
  await using opened = await open({ ...view, plots });
  await opened.page.locator(".drawing canvas").first().waitFor();
  // Axes with thousands of marks would fill the drawing.
  const script = `(() => {
    const canvas = document.querySelector(".drawing canvas");
    const { data } = canvas.getContext("2d").getImageData(0, 0, canvas.width, canvas.height);
    return data.filter((value, index) => index % 4 === 3 && value > 0).length / (data.length / 4);
  })()`;
  const drawnPart = () => opened.page.evaluate<number>(script);
  await expect.poll(drawnPart).toBeGreaterThan(0);
  expect(await drawnPart()).toBeLessThan(0.2);
});

describe("connection", () => {
  test("says that it is lost, and connects again", async () => {
    await using opened = await open(calmView());
    const { page, send } = opened;
    const connection = page.locator("#connection");
    await page.context().setOffline(true);
    send(calmView());
    await connection.getByText("The connection is lost").waitFor();
    expect(await page.title()).toBe("Not connected – db-1");
    await page.context().setOffline(false);
    await connection.waitFor({ state: "hidden" });
    expect(await page.title()).toBe("All is well – db-1");
  });

  test("says that the command has ended, and how to run it again", async () => {
    await using opened = await open(calmView());
    const { page, server } = opened;
    server.close();
    // Another command has another link.
    const next = await serveDashboard({ watch: () => () => {} }, server.port);
    await page.locator("#connection").getByText("The dashboard has ended").waitFor();
    expect(await page.locator("#connection code").textContent()).toBe("sudo k8s dashboard");
    next.close();
  });
});

test("ages count from the node's clock, and times to come are dates", async () => {
  const view = troubledView();
  const shift = (text: string): string =>
    text.replaceAll(/2\d{3}-[\d-]+T[\d:.]+Z/g, (time) => {
      return new Date(Date.parse(time) + 6 * 3600_000).toISOString();
    });
  await using opened = await open(JSON.parse(shift(JSON.stringify(view))));
  const { page } = opened;
  expect(await page.locator("#problems time").first().textContent()).toBe("for 14 min");
  expect(await page.locator("#source time").textContent()).toBe("now");
  const expires = page.getByRole("row", { name: "kubelet" }).locator("time");
  expect(await expires.textContent()).toMatch(/\b20\d\d\b/);
});

/** `K8SD_PICTURE=1` writes the picture of the documentation again. */
test("the picture of the documentation is small", async () => {
  const file = join(import.meta.dirname, "../../../docs/dashboard.webp");
  const viewport = { width: 1120, height: 980 };
  await using opened = await open(troubledView(), { viewport, deviceScaleFactor: 1.5 });
  const { page } = opened;
  await page.locator(".drawing canvas").last().waitFor();
  const session = await page.context().newCDPSession(page);
  const { data } = await session.send("Page.captureScreenshot", { format: "webp", quality: 80 });
  const picture = Buffer.from(data, "base64");
  if (process.env.K8SD_PICTURE === "1") await writeFile(file, picture);
  expect(picture.length).toBeLessThan(150_000);
  expect((await stat(file)).size).toBeLessThan(150_000);
});
