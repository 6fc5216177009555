/** The page that chooses a cluster, in a real browser with its workers. */
import assert from "node:assert/strict";
import {
  checkFirstScreen,
  checkPage,
  hydrated,
  testInBrowser,
} from "../dashboard/dashboard_session.ts";

testInBrowser("the page that chooses", ["--no-cluster"], {
  "it opens with an answer, follows the question, and simulates": async ({ open }) => {
    const page = await open("/choose", { viewport: { width: 390, height: 800 } });
    const answer = (text) => page.waitForSelector(`.bench-answer:has-text("${text}")`);
    await answer("Use 3 nodes with N=3, R=2, W=2 and sloppy quorums");
    await hydrated(page);
    assert.ok((await page.locator("[name=rate]").boundingBox()).width > 180);
    await page.fill("[name=fresh]", "all");
    await page.waitForSelector(".field-error:has-text('from 0 to 1')");
    await page.fill("[name=fresh]", "100%");
    await page.selectOption("[name=survive]", "zone");
    assert.equal(await page.locator("#question [name]:visible").count(), 12);
    await page.fill("[name=zones]", "0");
    await page.waitForSelector("#zones-error");
    await page.fill("[name=zones]", "2");
    await answer("Ask again with three zones");
    await page.fill("[name=zones]", "3");
    await page.fill("[name=zoneLatency]", "2 ms");
    await page.fill("[name=rate]", "5000");
    await answer("Use 6 nodes in 3 zones with N=3, R=2, W=2 and strict quorums");
    assert.match(page.url(), /survive=zone.*zones=3/);
    await page.waitForSelector("text=5 checks passed", { timeout: 120_000 });
    await checkPage(page, "choose, narrow");
    await checkFirstScreen(page);

    // These inputs need many slow nodes, which gossip for hours of virtual time. The page must not
    // simulate that until Run is clicked.
    for (const [name, value] of Object.entries({ rate: "1", nodeRate: "1", keys: "20000000" })) {
      await page.fill(`[name=${name}]`, value);
    }
    await page.waitForSelector("text=Not simulated yet");
    assert.doesNotMatch(await page.innerText("main"), /checks passed|slowest 1%/);
    await page.click("button:text-is('Run')");
    await page.click(".bench-bar button:text-is('Stop')");
    await page.click("text=Open in the workbench");
    await page.waitForSelector("h1:has-text('nodes, 3/2/2')");
  },
});
