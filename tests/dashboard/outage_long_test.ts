/**
 * Tests what a cluster's page shows and does after the dashboard, the cluster or its nodes have
 * ended.
 */
import assert from "node:assert/strict";
import { startDashboard } from "./dashboard_process.ts";
import { checkPage, hydrated, inBrowser } from "./dashboard_session.ts";

Deno.test("a dashboard is killed and started again under an open page", async () => {
  await inBrowser([], async ({ open, dashboard }) => {
    await dashboard.ready("demo");
    const page = await open("/clusters/demo", { bypassCSP: true });
    await hydrated(page);
    await page.waitForSelector(".connection-live");
    await page.fill(".key-form [name=key]", "kept");
    await page.fill(".key-form [name=value]", "one");

    await dashboard.end("SIGKILL");
    await page.waitForSelector(".trouble:has-text('The dashboard does not answer')");
    assert.equal(await page.isDisabled(".key-form [value=put]"), true);
    assert.equal(await page.isDisabled("[aria-label='Restart all nodes of demo']"), true);
    await checkPage(page, "without a dashboard");

    const { port } = new URL(dashboard.url);
    await using second = await startDashboard(["--no-cluster", "--port", port]);
    // Wait until the second dashboard has bundled its scripts. Stopping it before that would test
    // something else.
    await (await fetch(second.url)).text();
    await page.waitForSelector(".trouble:has-text('has no cluster demo any more')");
    const colourOf = (part: string) => page.$eval(part, (each) => getComputedStyle(each).color);
    assert.equal(await colourOf(".connection-gone"), await colourOf(".trouble strong"));
    const started = await fetch(`${second.url}/api/clusters`, {
      method: "POST",
      headers: { "Content-Type": "application/json" },
      body: JSON.stringify({ name: "demo", nodes: 3 }),
    });
    assert.equal(started.status, 201, await started.text());
    await page.waitForSelector(".trouble:has-text('This is a new cluster of the same name')");
    await page.waitForSelector(".connection-live");
    assert.equal(await page.locator(".stage-node").count(), 3);
    // The form must still hold what was typed before the outage.
    await page.click(".key-form [value=put]");
    await page.waitForSelector(".outcome h3:text-is('Stored: kept')");
  });
});

Deno.test("all nodes are stopped and restarted; one that cannot start says why", async () => {
  await inBrowser([], async ({ open, dashboard }) => {
    await dashboard.ready("demo");
    const page = await open("/clusters/demo", { bypassCSP: true });
    await hydrated(page);
    await page.waitForSelector(".connection-live");
    await page.click("[aria-label='Stop demo']");
    await page.waitForSelector(".trouble:has-text('No node is running')");
    assert.equal(await page.locator(".disc[aria-label*=', stopped']").count(), 5);
    assert.equal(await page.innerText(".connection"), "stopped");
    await checkPage(page, "no node is running");

    // Occupy the port of n1, as another program might.
    const { nodes } = await (await fetch(`${dashboard.url}/api/clusters/demo`)).json();
    using _taken = Deno.listen({ hostname: "127.0.0.1", port: Number(new URL(nodes[0].url).port) });
    await page.click(".trouble button:text-is('Restart all')");
    await page.waitForSelector(".trouble .problem:has-text('n1')");
    await page.waitForFunction(() =>
      document.querySelectorAll(".stage-node.is-running").length === 4
    );
    await page.click(".disc[aria-label^='n1, ']");
    await page.click(".node-menu >> text=Restart");
    await page.waitForSelector(".drawer .problem:has-text('port')");
    await checkPage(page, "a node that does not start", "#drawer");
  });
});
