/** Load on the cluster's page, in a real browser. */
import assert from "node:assert/strict";
import type { Page } from "playwright-core";
import { hydrated, inBrowser, loadEnded, startLoad } from "./dashboard_session.ts";

async function download(page: Page, selector: string): Promise<string> {
  const downloading = page.waitForEvent("download");
  await page.click(selector);
  return await Deno.readTextFile(await (await downloading).path());
}

Deno.test("load: live figures while a node is killed, then a histogram of gets and puts", async () => {
  await inBrowser([], async ({ open, dashboard }) => {
    await dashboard.ready("demo");
    const page = await open("/clusters/demo#load", { acceptDownloads: true });
    await hydrated(page);
    // It runs until it is stopped, however slow this machine is.
    await startLoad(page, { seconds: "3600", keyCount: "50", name: "evening" });
    await page.waitForSelector(".load-results svg[aria-label='Latency over time'] .curve-get");
    const killing = await fetch(`${dashboard.url}/api/clusters/demo/nodes/n5/kill`, {
      method: "POST",
    });
    await killing.body?.cancel();
    await page.waitForSelector("svg[aria-label='Throughput over time'] .mark text:has-text('n5')");
    await page.click(".load-results button:text-is('Stop')");
    await loadEnded(page, "evening", "stopped early");

    assert.ok(await page.locator("svg.histogram .series-put rect").count() > 0);
    assert.ok(await page.locator("svg.histogram .series-get rect").count() > 0);
    assert.equal(await page.locator(".load-latencies tbody tr").count(), 2);
    const table = "Distribution of the latencies";
    const csv = await download(page, `button[aria-label='Download CSV: ${table}']`);
    assert.match(csv, /^"from, ms","to, ms","get, %","put, %"\r\n/);
    const svg = await download(page, `button[aria-label='Download SVG: ${table}']`);
    assert.match(svg, /^<svg[^>]* xmlns="http:\/\/www\.w3\.org\/2000\/svg"/);
    assert.match(svg, /fill="rgb\(/);
    const seconds = await download(page, "a[aria-label='CSV of evening']");
    assert.match(seconds, /^atSeconds,seconds,get ok/);
    await page.click("a[aria-label='Report of evening']");
    await page.waitForSelector("h1:text-is('evening')");
    assert.ok(await page.isVisible("svg[aria-label='Latency over time']"));
  });
});

Deno.test("load: two runs are compared, named, kept and cleared", async () => {
  await inBrowser([], async ({ open, dashboard }) => {
    await dashboard.ready("demo");
    const page = await open("/clusters/demo#load");
    await hydrated(page);
    await startLoad(page, { workload: "puts", seconds: "1", keyCount: "50" });
    await loadEnded(page, "put #1");
    await startLoad(page, { workload: "gets", seconds: "1", thresholds: "errors<0.1%, p99<1us" });
    await loadEnded(page, "get #2");
    const [met, failed] = await page.locator(".load-thresholds li").allInnerTexts();
    assert.equal(met, "✓ errors<0.1% 0%");
    assert.match(failed ?? "", /^✗ p99<1us [\d.]+ ms$/);

    await page.click("[aria-label='Compare with put #1']");
    await page.waitForSelector(".load-comparison th:text-is('put #1')");
    assert.ok(await page.locator("svg.histogram .series-compared rect").count() > 0);
    await page.fill("[aria-label='Name of this load']", "reads");
    await page.click("button:text-is('Rename')");
    await loadEnded(page, "reads");
    await page.click("button:text-is('Keep')");
    await page.waitForSelector("button[aria-pressed=true]:text-is('Kept')");
    await page.click("text=Clear results");
    await page.waitForSelector(".load-runs", { state: "detached" });
    await loadEnded(page, "reads");
  });
});
