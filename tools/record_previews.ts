/**
 * Records the lessons' previews for `/learn` as screenshots of the lessons' own pages. Run it when
 * a lesson or a picture has changed: `deno run -A --lock=tools/deno.lock tools/record_previews.ts`.
 * It needs Chromium.
 */
import { join } from "node:path";
import { LESSONS } from "../server/pages/lessons.ts";
import { startDashboard } from "../tests/dashboard/dashboard_process.ts";
import { launchBrowser } from "../tests/support/browser.ts";
import { PROJECT } from "./set_up.ts";

const VIEWPORT = { width: 540, height: 360 };
/** The step of each lesson that makes the best preview. The default is step 2. */
const STEPS: Readonly<Record<string, number>> = {
  "ring": 5,
  "siblings": 3,
  "stale": 3,
  "vector-clocks": 5,
  "clocks": 3,
  "last-writer": 1,
  "partition": 3,
  "merkle": 4,
  "gossip": 3,
  "join": 4,
};

/**
 * Runs in the page, and makes the lesson's main drawing, or the second of a pair, fill the window.
 */
function fillWindow(picture: Element): void {
  const drawing = picture.querySelector<SVGSVGElement>(".picture-pair > :last-child svg") ??
    picture.querySelector("svg");
  if (drawing === null) throw new Error(`${location.pathname} has no drawing`);
  const { x, y, width, height } = drawing.getBBox();
  const hasMargin = height < drawing.viewBox.baseVal.height;
  if (hasMargin) drawing.setAttribute("viewBox", `${x} ${y} ${width} ${height}`);
  drawing.removeAttribute("preserveAspectRatio");
  drawing.style.cssText = "position: fixed; inset: 0; z-index: 99; width: 100vw; height: 100vh;" +
    "max-width: none; max-height: none; margin: 0; padding: 18px; background: var(--paper-2)";
}

await using dashboard = await startDashboard(["--no-cluster"]);
await using browser = await launchBrowser();
const page = await browser.newPage({ viewport: VIEWPORT, reducedMotion: "reduce" });
// Chromium's own protocol can write WebP, which is a fraction of a PNG's size.
const session = await page.context().newCDPSession(page);
const previews: Record<string, string> = {};
for (const { id } of LESSONS) {
  await page.goto(`${dashboard.url}/learn/${id}?step=${STEPS[id] ?? 2}`);
  await page.waitForSelector(".lesson-stop.is-reached");
  // The picture appears after the step's text, once the worker has sent its frame.
  await page.waitForTimeout(700);
  await page.locator(".lesson-picture").evaluate(fillWindow);
  for (const colorScheme of ["light", "dark"] as const) {
    await page.emulateMedia({ colorScheme });
    const { data } = await session.send("Page.captureScreenshot", { format: "webp", quality: 70 });
    previews[`${id}-${colorScheme}.webp`] = data;
  }
}
const file = join(PROJECT, "static", "previews.json");
await Deno.writeTextFile(file, `${JSON.stringify(previews, null, 2)}\n`);
