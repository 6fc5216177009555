/** Live plots, gossip and faults on the page of a cluster, with real nodes in a real browser. */
import assert from "node:assert/strict";
import type { Page } from "playwright-core";
import { checkPage, hydrated, inBrowser } from "./dashboard_session.ts";

/** The content security policy would block axe; its results do not depend on the policy. */
const FOR_AXE = { bypassCSP: true, viewport: { width: 1280, height: 720 } };

/** Waits until the value that a plot's legend shows beside `label` matches `value`. */
async function waitForValue(page: Page, label: string, value: RegExp): Promise<void> {
  await page.locator(".time-values div").filter({ hasText: label })
    .locator("dd").filter({ hasText: value }).waitFor();
}

async function press(page: Page, keys: readonly string[]): Promise<void> {
  for (const key of keys) await page.keyboard.press(key);
}

/** Checks the page at window sizes from a phone to a large screen, in light and dark schemes. */
async function checkSizesAndSchemes(page: Page, name: string): Promise<void> {
  for (
    const [width, height, colorScheme] of [
      [390, 844, "dark"],
      [1920, 1080, "dark"],
      [1280, 720, "light"],
    ] as const
  ) {
    await page.setViewportSize({ width, height });
    // Reduced motion makes the colours change at once, without a transition.
    await page.emulateMedia({ colorScheme, reducedMotion: "reduce" });
    await checkPage(page, `${name}, ${colorScheme}, ${width} wide`);
  }
}

/**
 * Returns the selector of the table cell that shows what node number `node` believes about node
 * number `of`.
 */
const belief = (node: number, of: number) =>
  `.beliefs tbody tr:nth-child(${node}) td:nth-child(${of + 1})`;

Deno.test("two nodes are cut off from each other, come to believe it, and find each other again", async () => {
  await inBrowser([], async ({ open, dashboard }) => {
    await dashboard.ready("demo");
    const page = await open("/clusters/demo", FOR_AXE);
    await hydrated(page);
    const text = "n1 and n4 are cut off from each other";
    // Use the keyboard to open the last tab, and to reach its form's fourth field, which names the
    // other node.
    await page.focus("#keys-tab");
    await press(page, ["End", "Tab", "Tab", "Tab", "Tab", "Tab"]);
    await page.keyboard.type("n4");
    await page.locator("p", { hasText: `Effect: ${text}.` }).waitFor();
    await press(page, ["Tab", "Enter"]);
    const end = page.locator(`button[aria-label="End: ${text}"]`);
    await end.waitFor();
    await page.locator(".time-named .mark-fault", { hasText: text }).waitFor();
    assert.equal(await page.locator(".stage .fault-line").count(), 1);
    await checkSizesAndSchemes(page, "a fault");

    // A node believes a peer down after three unanswered calls. Gossip picks peers at random and
    // may take long to make them, so requests speed that up.
    await Promise.all(["n1", "n4"].flatMap((node) =>
      Array.from({ length: 64 }, async (_, i) => {
        await (await fetch(`${dashboard.url}/api/clusters/demo/kv/k${i}?node=${node}`)).text();
      })
    ));
    await page.click("#gossip-tab");
    await page.waitForSelector(`${belief(1, 4)}.belief-down`);
    await page.waitForSelector(`${belief(4, 1)}.belief-down`);
    assert.equal(await page.locator(`${belief(1, 2)}.belief-up`).count(), 1);
    await page.locator("p", { hasText: /n4: n1 believes it is down \(calls are not answered/ })
      .waitFor();

    await page.click("#faults-tab");
    await end.focus();
    await page.keyboard.press("Enter");
    await page.locator("text=Nothing: all nodes are running").waitFor();
    await page.locator(".time-named .mark-healed", { hasText: text }).waitFor();
    assert.equal(await page.locator(".stage .fault-line").count(), 0);
    await page.click("#gossip-tab");
    await page.waitForSelector(`${belief(1, 4)}.belief-up`);
    await page.waitForSelector(`${belief(4, 1)}.belief-up`);
  });
});

Deno.test("hints for dead nodes grow on the plots and in the list, and drain when all faults end", async () => {
  await inBrowser([], async ({ open, dashboard }) => {
    await dashboard.ready("demo");
    const post = async (path: string, body?: unknown) => {
      const response = await fetch(`${dashboard.url}/api/clusters/demo${path}`, {
        method: "POST",
        headers: { "Content-Type": "application/json" },
        body: body === undefined ? null : JSON.stringify(body),
      });
      assert.ok(response.ok, await response.text());
    };
    const page = await open("/clusters/demo#gossip", FOR_AXE);
    await hydrated(page);
    await waitForValue(page, "hints", /^0$/);
    await post("/nodes/n2/kill");
    await post("/nodes/n3/pause");
    await post("/load", { operation: "put", count: 300, keyCount: 300 });
    await waitForValue(page, "hints", /^[1-9]/);
    await page.locator(".hint-queues tr", { hasText: /^n1n2\d/ }).waitFor();
    await checkSizesAndSchemes(page, "hints");

    // A page that is opened later must show the same history.
    const later = await open("/clusters/demo", { ...FOR_AXE, colorScheme: "dark" });
    await hydrated(later);
    await later.locator(".time-marks .mark-fault").nth(1).waitFor({ state: "attached" });
    await later.locator(".time-cursor").focus();
    await later.keyboard.press("Home");
    const words = await later.getAttribute(".time-cursor", "aria-valuetext");
    assert.match(words ?? "", /^\d\d:\d\d:\d\d, served\/s \d.*, hints 0, divergent keys/);
    await checkPage(later, "hints, dark");
    await later.context().close();

    await page.click("#faults-tab");
    await page.click("button:text-is('End all faults')");
    await page.locator("text=Nothing: all nodes are running").waitFor();
    await waitForValue(page, "hints", /^0$/);
    await page.click("#gossip-tab");
    await page.locator("p", { hasText: "None. When a node is down" }).waitFor();
  });
});
