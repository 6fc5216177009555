/** The sandbox and the front page's doors in a real browser: by mouse, keyboard and touch. */
import assert from "node:assert/strict";
import type { Page } from "playwright-core";
import { checkPage, testInBrowser } from "./dashboard_session.ts";

const LAPTOP = { viewport: { width: 1280, height: 720 } };
const knob = (page: Page, name: string) => page.getByLabel(name, { exact: true });
const press = (page: Page, name: string) => page.getByRole("button", { name, exact: true }).click();
const ready = (page: Page) => page.waitForSelector(".time-now:not(:has([aria-busy]))");
const cell = (figure: string, when = "now") => `[data-figure=${figure}] .is-${when}`;
const counted = (page: Page, figure: string) =>
  page.waitForSelector(`${cell(figure)}:not(:text-is('0'))`);

async function assertFits(page: Page): Promise<void> {
  assert.equal(await page.evaluate(() => document.documentElement.scrollHeight), 720);
}

testInBrowser("the sandbox", ["--no-cluster"], {
  "from the front page to a stale read at 3/2/2, and to what a strict quorum costs": async (
    { open },
  ) => {
    const page = await open("/", LAPTOP);
    assert.deepEqual(await page.locator(".doors a strong").allInnerTexts(), [
      "Learn",
      "Play",
      "Choose",
    ]);
    await page.click(".doors a:has-text('Play')");
    await counted(page, "Served");
    assert.equal(await page.locator(".space-time").count(), 0);
    await page.selectOption(".time-speed select", "0.5");
    await press(page, "Split the network");
    await page.waitForSelector("[aria-label='A wall separates n1, n2, n3 from n4, n5']");
    await counted(page, "Stale");
    await press(page, "Why? Stale");
    await page.waitForSelector(".message-story:has-text('the network is split')");
    await checkPage(page, "sandbox, asked why");
    await press(page, "Close");
    assert.equal(await page.getAttribute(":focus", "aria-label"), "Why? Stale");
    const stale = await page.innerText(cell("Stale"));

    await page.selectOption(".time-speed select", "0.001");
    await knob(page, "Sloppy").uncheck();
    await ready(page);
    assert.equal(await page.innerText(cell("Stale", "before")), stale);
    await page.waitForSelector("[role=status]:has-text('the network is split')");
    await assertFits(page);
    await page.selectOption(".time-speed select", "10");
    await page.waitForSelector("[role=status]:has-text('The run is over')");
    assert.equal(await page.innerText(cell("Stale")), "0");
    assert.ok(Number(await page.innerText(cell("Refused"))) > 0);
    await checkPage(page, "sandbox, at its end");

    await press(page, "Why? Refused");
    await press(page, "Check that");
    await page.waitForSelector(".run-verdict:has-text('✓ Confirmed.')");
    await press(page, "To the sandbox");
    await ready(page);
    await page.waitForSelector(".sandbox .scrubber .mark-fault", { state: "attached" });
    await press(page, "Start again");
    await page.waitForSelector(".scrubber .mark-fault", { state: "detached" });
  },

  "by keyboard, with reduced motion; the link opens the run in the debugger": async ({ open }) => {
    const page = await open("/simulate", { ...LAPTOP, reducedMotion: "reduce" });
    await page.waitForSelector(".time-play:text-is('Play')");
    await assertFits(page);
    await knob(page, "N").press("Home");
    assert.deepEqual(
      await Promise.all(["Nodes", "N", "R", "W"].map((name) => knob(page, name).inputValue())),
      ["5", "1", "1", "1"],
    );
    await knob(page, "W").press("ArrowRight");
    await ready(page);
    await page.getByLabel("Time in the run").fill("420000");
    await page.getByLabel("Time in the run").press("ArrowRight");
    await page.press("[aria-label^='n2, up']", "Enter");
    await page.waitForSelector("[aria-label^='n2, down']");
    await page.getByLabel("moves it across a split").press("Space");
    await page.press("[aria-label^='n4, up']", "Space");
    await page.waitForSelector("[aria-label$='from n4']");
    assert.equal(await page.innerText(".time-now"), "500 ms");

    await press(page, "Link to this");
    await page.waitForSelector("text=now holds the run");
    await press(page, "Open the debugger");
    const hashOf = (of: Page) => of.getAttribute("[data-trace-hash]", "data-trace-hash");
    const linked = await open(`/simulate${new URL(page.url()).hash}`);
    await linked.waitForSelector("[aria-label^='n2, down']");
    assert.equal(await hashOf(linked), await hashOf(page));
    assert.equal(await linked.innerText(".time-play"), "Play");
    assert.equal(await linked.innerText(".time-now"), "500 ms");
    await press(linked, "To the sandbox");
    assert.equal(await knob(linked, "W").inputValue(), "2");
  },

  "a long explanation is in sight, with its buttons": async ({ open }) => {
    const page = await open("/simulate", { ...LAPTOP, reducedMotion: "reduce" });
    await press(page, "Split the network");
    await ready(page);
    await page.getByLabel("Time in the run").press("End");
    await press(page, "Why? Stale");
    await page.waitForSelector(".message-story:has-text('stood in for'):has-text('Check that')");
    await assertFits(page);
    const isWhole = (box: Element) => box.scrollHeight <= box.clientHeight;
    assert.ok(await page.locator(".message-story").evaluate(isWhole));
  },

  "by touch, dark and narrow": async ({ open }) => {
    const viewport = { width: 390, height: 800 };
    const page = await open("/simulate", { viewport, hasTouch: true, colorScheme: "dark" });
    await page.tap("[aria-label^='n3, up']");
    await page.tap("[aria-label^='n3, down']");
    await page.waitForSelector("[aria-label^='n3, up']");
    await page.tap("text=Add a node");
    await page.waitForSelector("[aria-label^='s1, up']");
    await page.tap("text=removes it");
    await page.tap("[aria-label^='n1, up']");
    await page.waitForSelector("[aria-label^='n1, leaving']");
    await page.selectOption(".time-speed select", "1");
    await page.waitForSelector("[aria-label^='n1, gone']");
    await page.tap(".time-play");
    await checkPage(page, "sandbox, dark and narrow");
  },
});
