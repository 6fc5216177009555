/** The browser of the tests: the Chromium that `deno task test` finds, without background traffic. */
import { type Browser, chromium } from "playwright-core";
import { findChromium } from "../../tools/find_chromium.ts";
import { WITHOUT_BROWSER } from "../../tools/test_plan.ts";

const executablePath = await findChromium();

const DISABLED_FEATURES: readonly string[] = [
  // These features make a full Chromium draw parts of each window as web pages, which takes a
  // second of CPU time.
  "InitialWebUI",
  "PreloadTopChromeWebUI",
  "SpareRendererForSitePerProcess",
  "WebUIOmniboxAimPopup",
  "WebUIOmniboxFullPopup",
  "WebUIOmniboxPopup",
  "WebUIReloadButton",
  // This list replaces Playwright's own, so it repeats those of Playwright's entries that cause
  // traffic or disturb automation.
  "AimEnabled",
  "AvoidCorsURLLoaderRestartOnRedirect",
  "AvoidUnnecessaryBeforeUnloadCheckSync",
  "DestroyProfileOnBrowserClose",
  "HttpsFirstBalancedModeAutoEnable",
  "HttpsUpgrades",
  "LensOverlay",
  "MediaRouter",
  "NetworkTimeServiceQuerying",
  "OptimizationHints",
  "PaintHolding",
  "PreconnectToSearch",
  "ThirdPartyStoragePartitioning",
];

const FLAGS: readonly string[] = [
  "--no-sandbox",
  "--disable-gpu",
  "--disable-quic",
  "--no-first-run",
  "--disable-background-networking",
  "--disable-component-update",
  "--disable-sync",
  `--disable-features=${DISABLED_FEATURES}`,
];

/**
 * Declares a test that needs a browser. On a machine without Chromium it is skipped, and counted as
 * skipped.
 */
export function browserTest(name: string, fn: (t: Deno.TestContext) => Promise<void>): void {
  const ignore = executablePath === null;
  Deno.test({ name: ignore ? `${name} ${WITHOUT_BROWSER}` : name, ignore, fn });
}

/**
 * Launches Chromium. If there is none, it throws an error that says how to point the tests to one.
 */
export async function launchBrowser(): Promise<Browser> {
  if (executablePath === null) {
    throw new Error("Cannot find Chromium: set CHROMIUM_PATH, or add Chromium to PATH");
  }
  // By default, Playwright would close the browser at SIGTERM and let the tests continue.
  return await chromium.launch({ executablePath, args: [...FLAGS], handleSIGTERM: false });
}
