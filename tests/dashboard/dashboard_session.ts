/** A browser with its own dashboard, for tests that use the pages. */
import assert from "node:assert/strict";
import axe from "axe-core";
import type { Browser, BrowserContext, Page } from "playwright-core";
import type { TabId } from "../../islands/cluster/cluster_model.ts";
import { browserTest, launchBrowser } from "../support/browser.ts";
import { PATIENCE_MS } from "../support/until.ts";
import { type Dashboard, startDashboard } from "./dashboard_process.ts";

interface Session {
  readonly dashboard: Dashboard;
  readonly browser: Browser;
  /** Opens a page in a new browser context. Its console must stay free of errors. */
  open(path: string, options?: Parameters<Browser["newContext"]>[0]): Promise<Page>;
}

export async function inBrowser(
  args: string[],
  body: (session: Session) => Promise<void>,
): Promise<void> {
  const problems: string[] = [];
  await using dashboard = await startDashboard(args);
  const browser = await launchBrowser();
  const open = async (path: string, options = {}) => {
    const context: BrowserContext = await browser.newContext(options);
    context.setDefaultTimeout(PATIENCE_MS);
    const page = await context.newPage();
    page.on("pageerror", (error) => problems.push(`${path}: ${error.message}`));
    page.on("console", (message) => {
      // The browser logs refused requests as errors. These are expected, and the page itself
      // reports them.
      const isAnswer = message.text().startsWith("Failed to load resource");
      if (message.type() === "error" && !isAnswer) problems.push(`${path}: ${message.text()}`);
    });
    await page.goto(dashboard.url + path);
    return page;
  };
  try {
    await body({ dashboard, browser, open });
  } finally {
    await browser.close();
  }
  assert.deepEqual(problems, []);
}

/**
 * Asserts that the result's sentence, its first plot and its main table all fit in a laptop's
 * window.
 */
export async function checkFirstScreen(page: Page): Promise<void> {
  await page.setViewportSize({ width: 1366, height: 768 });
  const parts = [
    ".bench-answer",
    ":is(.report-lead, .bench-columns) svg[role=img]:visible",
    ":is(.report-lead, .bench-columns) > section .table-scroll",
  ];
  for (const part of parts) {
    const box = await page.locator(part).first().evaluate((element) => {
      const { height, bottom } = element.getBoundingClientRect();
      return { height, end: bottom + scrollY };
    });
    assert.ok(box.height > 0 && box.end <= 768, `${part} ends at ${box.end} px`);
  }
}

/**
 * Declares a test whose steps share a dashboard and a browser. A step's pages are closed when it
 * ends.
 */
export function testInBrowser(
  name: string,
  args: string[],
  steps: Readonly<Record<string, (session: Session) => Promise<void>>>,
): void {
  browserTest(name, (t) =>
    inBrowser(args, async (session) => {
      for (const [step, body] of Object.entries(steps)) {
        await t.step(step, () => body(session));
        for (const context of session.browser.contexts()) await context.close();
      }
    }));
}

/** Waits until the page is hydrated. */
export async function hydrated(page: Page): Promise<void> {
  await page.waitForSelector("#island[data-live]", { state: "attached" });
}

/** Clicks `selector`, and returns the text of the file that this downloads. */
export async function download(page: Page, selector: string): Promise<string> {
  const downloading = page.waitForEvent("download");
  await page.click(selector);
  return await Deno.readTextFile(await (await downloading).path());
}

/** Opens a tab of a cluster's page. */
export async function openTab(page: Page, tab: TabId): Promise<void> {
  await page.click(`#${tab}-tab`);
  await page.waitForSelector(`#${tab}:not(.tab-hidden)`, { state: "attached" });
}

/** Stores a value with the form of a cluster's page. */
export async function put(page: Page, key: string, value: string): Promise<void> {
  await page.fill(".key-form [name=key]", key);
  await page.fill(".key-form [name=value]", value);
  await page.click(".key-form [value=put]");
  await page.waitForSelector(`.outcome h3:text-is("Stored: ${key}")`);
}

/**
 * Stores a second value for the key that the page's key form holds. The page then reads the key.
 */
export async function putSibling(page: Page, value: string): Promise<void> {
  await page.fill(".key-form [name=value]", value);
  await page.click(".key-form [value=sibling]");
  await page.waitForSelector(".outcome pre.value");
}

/** Reads the key that the page's key form holds. */
export async function get(page: Page): Promise<void> {
  await page.click(".key-form [value=get]");
  await page.waitForSelector(".key-form [value=get][aria-busy=false]");
}

/** Fills in the load form, expanding collapsed sections as needed, and starts the load. */
export async function startLoad(
  page: Page,
  fields: Readonly<Record<string, string>>,
): Promise<void> {
  const setup = page.locator(".load-setup");
  if (await setup.getAttribute("open") === null) await page.click(".load-setup > summary");
  for (const [name, value] of Object.entries(fields)) {
    const field = page.locator(`.load-form [name=${name}]`);
    if (!await field.isVisible()) await page.click(".load-more > summary");
    if (await field.evaluate((element) => element.tagName) === "SELECT") {
      await field.selectOption(value);
    } else await field.fill(value);
  }
  await page.click(".load-form button:text-is('Run')");
}

export async function loadEnded(page: Page, name: string, state = "done"): Promise<void> {
  await page.waitForSelector(
    `section[aria-label='Load ${name}'] .load-state:text-is('${state}')`,
  );
}

/**
 * Returns the accessibility violations that axe finds in `part` of the page. By default all of
 * axe's rules apply.
 */
async function violationsOf(page: Page, part: string, rules?: string[]): Promise<string[]> {
  if (!await page.evaluate(() => "axe" in globalThis)) await page.evaluate(axe.source);
  return await page.evaluate(async ({ part, rules }) => {
    const { axe } = globalThis as unknown as {
      axe: { run(part: string, options: object): Promise<{ violations: Found[] }> };
    };
    interface Found {
      readonly id: string;
      readonly nodes: readonly { readonly html: string; readonly failureSummary?: string }[];
    }
    // Without `resultTypes`, axe would also describe every element that passes.
    const found = await axe.run(part, { resultTypes: ["violations"], runOnly: rules });
    return found.violations.map(({ id, nodes }) =>
      `${id} ×${nodes.length}: ${nodes[0]?.html} ${nodes[0]?.failureSummary}`
    );
  }, { part, rules });
}

/**
 * Checks a page fully in the light scheme, and then only its colours in the dark scheme, which
 * changes nothing else.
 */
export async function checkLightAndDark(page: Page, name: string, part = "html"): Promise<void> {
  await checkPage(page, name, part);
  await page.emulateMedia({ colorScheme: "dark" });
  const violations = await violationsOf(page, part, ["color-contrast", "link-in-text-block"]);
  assert.deepEqual(violations, [], `${name}, dark`);
  await page.emulateMedia({ colorScheme: "light" });
}

/**
 * Asserts that axe finds no violation, that the page is not too wide, and that no command is cut
 * off. In a wide window, a cluster's tables must not be cut off either. If the rest of the page has
 * already been checked, `part` limits what axe examines.
 */
export async function checkPage(page: Page, name: string, part = "html"): Promise<void> {
  assert.deepEqual(await violationsOf(page, part), [], name);
  // Colour transitions are rejected: axe checks one instant, and fading text can be unreadable at
  // another.
  const fading = await page.evaluate(() =>
    [...document.querySelectorAll("body *")].filter((element) => {
      const { transitionProperty, transitionDuration } = getComputedStyle(element);
      return /color|all/.test(transitionProperty) && /[1-9]/.test(transitionDuration);
    }).map((element) => element.outerHTML.slice(0, 80))
  );
  assert.deepEqual(fading, [], `${name}: colours fade`);
  const { clientWidth, scrollWidth } = await page.evaluate(() => ({
    clientWidth: document.documentElement.clientWidth,
    scrollWidth: document.documentElement.scrollWidth,
  }));
  assert.ok(
    scrollWidth <= clientWidth,
    `${name}: content ${scrollWidth}, window ${clientWidth} px`,
  );
  // Node ids must not be capitalised, even at the start of a sentence: "N3" would look like N = 3.
  assert.doesNotMatch(await page.innerText("body"), /\bN\d+\b/, name);
  if (clientWidth >= 1280) {
    for (
      const table of await page.locator(".cockpit .table-scroll:not(.data-table):visible").all()
    ) {
      const isWhole = await table.evaluate((box) => box.scrollWidth <= box.clientWidth);
      assert.ok(isWhole, `${name}: '${await table.getAttribute("aria-label")}' is cut off`);
    }
  }
  for (const curl of await page.locator(".curl").all()) {
    const isWhole = await curl.evaluate((line) => line.scrollWidth <= line.clientWidth);
    assert.ok(isWhole, `${name}: '${await curl.innerText()}' is cut off`);
  }
}
