/**
 * Tests the launch form in a real browser: it works with the keyboard alone, and every setting
 * reaches the nodes.
 */
import assert from "node:assert/strict";
import type { Page } from "playwright-core";
import { askRoute } from "../../lib/client/node_requests.ts";
import { checkLightAndDark, hydrated, inBrowser } from "./dashboard_session.ts";

interface Shown {
  readonly nodes: readonly { readonly url: string; readonly state: string }[];
}

/** Moves the focus with the Tab key, as somebody without a mouse does. */
async function tabTo(page: Page, selector: string): Promise<void> {
  for (let presses = 0; presses < 150; presses++) {
    if (await page.evaluate((wanted) => document.activeElement?.matches(wanted), selector)) return;
    await page.keyboard.press("Tab");
  }
  throw new Error(`The Tab key does not reach ${selector}`);
}

async function typeInto(page: Page, name: string, text: string): Promise<void> {
  await tabTo(page, `[name=${name}]`);
  await page.keyboard.press("ControlOrMeta+A");
  await page.keyboard.type(text);
}

async function openGroup(page: Page, group: string): Promise<void> {
  await tabTo(page, "summary");
  while (await page.evaluate(() => document.activeElement?.textContent) !== group) {
    await page.keyboard.press("Tab");
    await tabTo(page, "summary");
  }
  await page.keyboard.press("Enter");
}

/**
 * Returns the settings that a node reports about itself. The network between nodes is not part of
 * its `config`.
 */
async function statusOf(url: string) {
  const { config, loss, members } = await askRoute(url, "GET /status", { timeoutMs: 10_000 });
  return { config, loss, members: members.map(({ weight, zone }) => [weight, zone]) };
}

Deno.test("a cluster is launched with settings of every group, copied, stopped, restarted and deleted", async () => {
  await inBrowser(["--no-cluster"], async ({ open, dashboard }) => {
    const page = await open("/clusters");
    await hydrated(page);
    const show = async (id: string) =>
      await (await fetch(`${dashboard.url}/api/clusters/${id}`)).json() as Shown;
    await typeInto(page, "nodes", "3");
    await typeInto(page, "loss", "0.01");
    await typeInto(page, "name", "mine");
    await openGroup(page, "Ring");
    await typeInto(page, "weights", "1,2,1");
    await typeInto(page, "zones", "a,b,c");
    await openGroup(page, "Requests");
    await tabTo(page, "[name=sloppy]");
    await page.keyboard.type("no");
    await typeInto(page, "timeoutMs", "4000");
    await openGroup(page, "Gossip and failure detection");
    await typeInto(page, "gossipIntervalMs", "300");
    await typeInto(page, "phiThreshold", "5.5");
    await openGroup(page, "The same cluster as a command, and as JSON");
    const json = JSON.parse(await page.innerText("[aria-label=JSON]"));
    await page.focus("[name=phiThreshold]");
    await page.keyboard.press("Enter");

    await page.waitForURL("**/clusters/mine");
    await dashboard.ready("mine");
    await page.click(".cluster-head .fold summary");
    await page.waitForSelector("text=Sloppy quorum off, Timeout 4000 ms, Gossip interval 300 ms");
    const [first] = (await show("mine")).nodes;
    const status = await statusOf(first?.url ?? "");
    const { sloppy, timeoutMs, patienceMs, gossipIntervalMs, phiThreshold } = status.config;
    assert.deepEqual(
      [sloppy, timeoutMs, patienceMs, gossipIntervalMs, phiThreshold, status.loss],
      [false, 4_000, 1_000, 300, 5.5, 0.01],
    );
    assert.deepEqual(status.members, [[1, "a"], [2, "b"], [1, "c"]]);

    // The exported JSON starts a second cluster like it, beside the first one.
    const copied = await fetch(`${dashboard.url}/api/clusters`, {
      method: "POST",
      headers: { "Content-Type": "application/json" },
      body: JSON.stringify({ ...json, name: "copy" }),
    });
    const copy = await copied.json();
    assert.equal(copied.status, 201, JSON.stringify(copy));
    const copyStatus = await statusOf(copy.nodes[0].url);
    assert.deepEqual(copyStatus, { ...status, config: { ...status.config, cluster: "copy" } });

    const plain = await open("/clusters", { javaScriptEnabled: false });
    assert.equal(await plain.locator(".clusters > li").count(), 2);
    await plain.click("button[aria-label='Stop mine']");
    await plain.waitForURL("**/clusters/mine");
    assert.deepEqual(
      (await show("mine")).nodes.map(({ state }) => state),
      Array(3).fill("stopped"),
    );
    await plain.click("button[aria-label='Restart all nodes of mine']");
    await plain.waitForSelector("td .state-running");
    assert.deepEqual(
      (await show("mine")).nodes.map(({ state }) => state),
      Array(3).fill("running"),
    );

    // Deleting needs a confirmation: the delete button is hidden until another button is clicked.
    const destroy = plain.locator("text=Delete mine with its data");
    assert.equal(await destroy.isVisible(), false);
    await plain.click("summary[aria-label='Delete mine …']");
    await destroy.click();
    await plain.waitForURL(`${dashboard.url}/clusters`);
    assert.deepEqual(await plain.locator(".clusters > li > a").allInnerTexts(), ["copy"]);
  });
});

Deno.test("errors are at their fields, and axe finds nothing, in light and dark, wide and narrow", async () => {
  await inBrowser(["--no-cluster"], async ({ open }) => {
    for (const width of [1_280, 390]) {
      const name = `${width} px`;
      const page = await open("/clusters", { viewport: { width, height: 900 }, bypassCSP: true });
      await hydrated(page);
      for (const group of await page.locator("summary").all()) await group.click();
      await checkLightAndDark(page, `all settings, ${name}`);
      await page.fill("[name=weights]", "1,2");
      await page.fill("[name=pr]", "4");
      await page.click("text=Start the cluster");
      // The server answers with the same form, in which the groups that have errors are expanded.
      await page.waitForSelector("#weights-error");
      await hydrated(page);
      assert.match(await page.innerText("#weights-error"), /one for each of the 5 nodes/);
      assert.match(await page.innerText("#pr-error"), /whole number from 0 to 3/);
      assert.equal(await page.inputValue("[name=weights]"), "1,2");
      const focused = await page.evaluate(() => document.activeElement?.getAttribute("name"));
      assert.equal(focused, "weights");
      await checkLightAndDark(page, `errors, ${name}`);
      await page.context().close();
    }
  });
});
