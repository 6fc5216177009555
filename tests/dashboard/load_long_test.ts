/** Load on the cluster's page, in a real browser. */
import assert from "node:assert/strict";
import { download, hydrated, inBrowser, loadEnded, startLoad } from "./dashboard_session.ts";

Deno.test("load: live figures while a node is killed, then a histogram of gets and puts", async () => {
  await inBrowser([], async ({ open, dashboard }) => {
    await dashboard.ready("demo");
    const page = await open("/clusters/demo#load", {
      acceptDownloads: true,
      viewport: { width: 1366, height: 768 },
    });
    await hydrated(page);
    // The load lasts an hour, so it runs until the test stops it, however slow this machine is.
    await startLoad(page, { seconds: "3600", keyCount: "50", name: "evening" });
    await page.waitForSelector(".load-results svg[aria-label='Latency over time']");
    const killing = await fetch(`${dashboard.url}/api/clusters/demo/nodes/n5/kill`, {
      method: "POST",
    });
    await killing.body?.cancel();
    await page.waitForSelector("svg[aria-label='Latency over time'] text:has-text('n5')");
    await page.click(".load-results button:text-is('Stop')");
    await loadEnded(page, "evening", "stopped early");

    const isWhole = await page.$eval(".load-lead", (lead) => {
      const pane = lead.closest(".cockpit-tabs") as Element;
      return lead.getBoundingClientRect().bottom <= pane.getBoundingClientRect().bottom &&
        [pane, ...lead.children].every((part) => part.scrollWidth <= part.clientWidth);
    });
    assert.ok(isWhole, "the plot and the table are not clipped");
    assert.match(await page.innerText(".load-answer"), /^[\d,]+ of [\d,]+ requests succeeded/);
    await page.click("summary:text-is('More plots')");
    const table = "Distribution of the latencies";
    const csv = await download(page, `button[aria-label='Download CSV: ${table}']`);
    assert.match(csv, /^operation,"latency, ms",% of the operations\r\nget,/);
    const svg = await download(page, `button[aria-label='Download SVG: ${table}']`);
    assert.match(svg, /^<svg[^>]* xmlns="http:\/\/www\.w3\.org\/2000\/svg"/);
    assert.match(svg, />get<.*>put<.*<rect/s);
    await page.click("summary:has-text('Download, rename')");
    const seconds = await download(page, "a[aria-label='CSV of evening']");
    assert.match(seconds, /^atSeconds,seconds,get ok/);
    await page.click("a[aria-label='Report of evening']");
    await page.waitForSelector("h1:text-is('evening')");
    assert.ok(await page.isVisible(".lead svg"));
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
    const shown = await page.innerText(".load-results");
    assert.match(shown, /Threshold p99<1us failed: [\d.]+ ms/);
    assert.doesNotMatch(shown, /passed/);
    assert.match(await page.textContent(".load-results") ?? "", /errors<0.1% passed: 0%/);

    await page.click("[aria-label='Compare with put #1']");
    await page.waitForSelector(".load-lead th:text-is('ratio')");
    await page.waitForSelector(".load-lead svg text:has-text('dashed: put #1')");
    await page.waitForSelector("[aria-label='Settings that differ'] td:text-is('workload')");
    await page.click("summary:has-text('Download, rename')");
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
