/** The staleness page in a real browser, with its workers. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import {
  checkFirstScreen,
  checkPage,
  hydrated,
  testInBrowser,
} from "../dashboard/dashboard_session.ts";

testInBrowser("the staleness page", ["--no-cluster"], {
  "a staleness target is met, checked by simulation, shared as a link, and started as a cluster":
    async ({ open }) => {
      const page = await open("/pbs", { colorScheme: "dark" });
      await hydrated(page);
      // With no limit on write latency, W = 3 allows the fastest reads.
      await page.fill("[name=consistent]", "100%");
      await page.fill("[name=read]", "1");
      await page.fill("[name=write]", "");
      await page.waitForSelector(".bench-answer:has-text('R = 1, W = 3 meets the target')");
      await page.waitForSelector("text=2,000,000 trials");
      await checkPage(page, "staleness, dark");
      await checkFirstScreen(page);

      await page.click(".quorum-grid a[aria-label^='R 1, W 1']");
      await page.waitForSelector("#detail:has-text('R=1 W=1')");
      await page.click("text=Check by simulation");
      await page.waitForSelector(".plot-wide [stroke-dasharray='5,4'] path");
      const linked = await open(new URL(page.url()).pathname + new URL(page.url()).search);
      assert.equal(await linked.inputValue("[name=read]"), "1");
      await linked.waitForSelector("#detail:has-text('R=1 W=1')");
      await linked.click("text=Open in the workbench");
      await linked.waitForSelector("h1:has-text('How stale and how fast')");
      await linked.close();

      await page.fill("#n-input", "0");
      await page.waitForSelector(".field-error:has-text('from 1 to 10')");
      await page.fill("#n-input", "3");
      await page.click("text=Start this cluster");
      await page.waitForURL("**/clusters/*");
      await page.click(".cluster-head .fold summary");
      await page.waitForSelector(".facts code:has-text('LNKD-DISK')");
    },

  "measured latencies are dropped in as CSV, and a narrow page has no findings": async (
    { open },
  ) => {
    const page = await open("/pbs", { viewport: { width: 390, height: 800 } });
    await hydrated(page);
    await page.click("text=Use your own measurements");
    await page.fill("[name=samples]", "W,A,R,S\n4000,one,1,1\n");
    await page.click("text=Use these latencies");
    await page.waitForSelector("[role=alert]:has-text(\"line 2: 'one' is not a latency\")");
    await checkPage(page, "staleness, with a mistake");
    await page.selectOption("[name=unit]", "µs");
    await page.setInputFiles("[type=file]", {
      name: "measured.csv",
      mimeType: "text/csv",
      buffer: Buffer.from("W,A,R,S\n4000,1000,1000,1000\n"),
    });
    await page.waitForFunction(() =>
      document.querySelector<HTMLInputElement>("#latency-input")?.value === "W=4;A=1;R=1;S=1"
    );
    await page.selectOption("[name=unit]", "");
    await page.setInputFiles("[type=file]", {
      name: "SHEET.TXT",
      mimeType: "text/plain",
      buffer: Buffer.from("\uFEFFhost\tlatency (µs)\r\na\t2500\r\n", "utf16le"),
    });
    await page.waitForSelector(".samples-read:has-text('in µs: median 2.5 ms')");
    await checkPage(page, "staleness, narrow");
  },
});
