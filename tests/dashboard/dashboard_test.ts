/**
 * The dashboard in a real browser, with `deno task start` as a process and real nodes. `deno task test`
 * finds a Chromium.
 */
import assert from "node:assert/strict";
import { get, hydrated, inBrowser, openTab, put } from "./dashboard_session.ts";
import { browserTest } from "../support/browser.ts";

browserTest(
  "a cluster is launched, a key is stored and shown on the ring, and survives a killed node",
  async () => {
    await inBrowser(["--no-cluster"], async ({ open }) => {
      const page = await open("/clusters");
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
      await page.waitForSelector(".stage");
      assert.equal(await page.locator(".stage .arc").count(), 0);
      await page.click("#hashing-tab");
      const fills = await page.locator(".stage .arc").evaluateAll((arcs) =>
        arcs.map((arc) => arc.getAttribute("fill"))
      );
      assert.equal(new Set(fills).size, 5);
      assert.equal(await page.locator(".nodes .state-running").count(), 5);

      // A front page that was served before the nodes had addresses still gets its curl line.
      const front = await open("/glossary");
      await front.route(/view=quorums/, async (route) => {
        const response = await route.fetch();
        const served = await response.text();
        const body = served.replace(/"url":"http[^"]+"/, '"url":null');
        assert.notEqual(body, served);
        await route.fulfill({ response, body });
      });
      await front.goto(new URL("/?view=quorums", page.url()).href);
      await front.waitForSelector(".cart-people:has(.shopper) .curl");
      await front.close();

      await put(page, "greeting", "hello");
      const list = await page.locator("#key-place li.primary").allInnerTexts();
      assert.equal(list.length, 3);
      const first = (list[0] as string).trim().split(/\s+/).at(-1) as string;
      // The stage must show the same preference list, and which nodes store the put's version.
      assert.equal(await page.locator(".stage-node.is-owner").count(), 3);
      const disc = page.locator(`.disc[aria-label^="${first}, up, owner, holds hello; number 1 "]`);
      await disc.waitFor();
      assert.equal(await page.textContent(`.rank[data-node=${first}]`), "1.");
      assert.equal(await page.locator(".stage-walk path").count(), 0, "no arc would be true");
      await page.waitForSelector(".tally.is-served[aria-label*='2 of 2 answers']");
      await page.waitForSelector(".request-times li:has-text('answered at')");

      await disc.focus();
      await page.keyboard.press("Enter");
      assert.match(await page.innerText(".node-menu code"), /^\[n\d:1\]$/);
      await page.click(".node-menu >> text=Crash");
      await page.waitForSelector(`.disc[aria-label^="${first}, down"]`);
      await openTab(page, "membership");
      await page.waitForSelector("tr.is-killed .state-killed");
      // The other nodes come to believe that the killed node is down, through phi or through failed
      // calls.
      await page.waitForSelector("tr.is-killed .suspected");
      assert.match(await page.innerText(".drawer p.suspected"), /believes? it is down/);

      await openTab(page, "keys");
      await get(page);
      assert.equal(await page.innerText(".outcome pre.value"), "hello");
      await put(page, "greeting", "hello again");
      await page.waitForSelector(`.disc[aria-label*="keeps 1 hint for ${first}"]`);
      assert.match(
        await page.innerText(".cockpit-ring .stage-sentence"),
        RegExp(`; ${first} is down`),
      );
      await page.click(`.disc[aria-label^="${first}, down"]`);
      await page.click(".node-menu >> text=Restart");
      await page.waitForSelector(`.disc[aria-label^="${first}, up"]`);
      await page.waitForSelector(`.kind-hint:has-text("delivered greeting to ${first}")`);
      await page.waitForSelector(".hint-way", { state: "detached" });
      await page.waitForSelector(".copy .chip", { state: "detached" });
      await page.waitForSelector(".feed-omitted:has-text('found no difference')");
      assert.doesNotMatch(await page.innerText(".feed"), /no difference|\b0 differences/);

      await openTab(page, "faults");
      await page.click("text=Split the network");
      await page.waitForSelector(".active-faults:has-text('n4 and n5 are cut off from all other')");
      await page.click(".disc[aria-label^='n1, ']");
      await page.click(".node-menu >> text=Move across the split");
      await page.waitForSelector("[aria-label='A wall separates n2, n3 from n1, n4, n5']");
      await page.click("text=Heal the network");
      await page.waitForSelector(".walls", { state: "detached" });
    });
  },
);
