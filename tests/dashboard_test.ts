/**
 * The dashboard in a real browser, with `deno task start` as a process and real nodes. `deno task test`
 * finds a Chromium.
 */
import assert from "node:assert/strict";
import { get, hydrated, inBrowser, openTab, put } from "./dashboard_session.ts";
import { browserTest } from "./browser.ts";

browserTest(
  "a cluster is launched, a key is stored and shown on the ring, and survives a killed node",
  async () => {
    await inBrowser(["--no-cluster"], async ({ open }) => {
      const page = await open("/");
      await hydrated(page);
      await page.click("text=Write-heavy");
      assert.equal(await page.inputValue("[name=w]"), "1");
      await page.click("text=The paper’s 3, 2, 2");
      await page.fill("[name=r]", "1");
      await page.fill("[name=w]", "1");
      assert.match(await page.innerText(".quorum"), /R \+ W = 2 ≤ N = 3/);
      await page.fill("[name=r]", "2");
      await page.fill("[name=w]", "2");
      await page.fill("[name=name]", "mine");
      await page.click("text=Start the cluster");

      await page.waitForURL("**/clusters/mine");
      await hydrated(page);
      await page.waitForSelector("svg.ring");
      const fills = await page.locator(".ring .arc").evaluateAll((arcs) =>
        arcs.map((arc) => arc.getAttribute("fill"))
      );
      assert.equal(new Set(fills).size, 5);
      assert.equal(await page.locator(".nodes .state-running").count(), 5);

      await put(page, "greeting", "hello");
      const list = await page.locator("#key-place li.primary").allInnerTexts();
      assert.equal(list.length, 3);
      const first = (list[0] as string).trim().split(/\s+/).at(-1) as string;
      // The drawing shows the same list, with lines to three numbered nodes.
      assert.equal(await page.locator(".ring .walk").count(), 3);
      const disc = page.locator(`.ring-node[aria-label^="${first}, running, number 1"]`);
      assert.equal(await disc.count(), 1);
      await page.waitForSelector("svg.waterfall .bar-answered");

      await disc.focus();
      await page.keyboard.press("Enter");
      await page.click(`button[aria-label="Kill ${first}"]`);
      await page.waitForSelector(`.ring-node.is-killed[aria-label^="${first}, killed"]`);
      await openTab(page, "membership");
      await page.waitForSelector("tr.is-killed .state-killed");
      // The other nodes come to believe that it is down, by phi or by failed calls.
      await page.waitForSelector("tr.is-killed .suspected");
      assert.match(await page.innerText(".drawer p.suspected"), /believes? it is down/);

      await openTab(page, "keys");
      await get(page);
      assert.equal(await page.innerText(".outcome pre.value"), "hello");
      await put(page, "greeting", "hello again");
      await page.waitForSelector(`.hint-mark:has-text("1 hint for ${first}")`);
      assert.match(await page.innerText(".cockpit-ring figcaption"), RegExp(`; ${first} is down`));
      assert.equal(await page.locator(".ring .walk-down").count(), 1);
      await page.click(`.ring-node[aria-label^="${first}, killed"]`);
      await page.click(`button[aria-label="Restart ${first}"]`);
      await page.waitForSelector(`.ring-node.is-running[aria-label^="${first}, running"]`);
      await page.waitForSelector(`.kind-hint:has-text("delivered greeting to ${first}")`);
      await page.waitForSelector(".hint-mark", { state: "detached" });
      await page.waitForSelector(".feed-omitted:has-text('found no difference')");
      assert.doesNotMatch(await page.innerText(".feed"), /no difference|\b0 differences/);
    });
  },
);
