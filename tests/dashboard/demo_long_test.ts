/** Tests the demo cluster of `deno task start` in a real browser. */
import assert from "node:assert/strict";
import { runOwn } from "../support/programs.ts";
import { until } from "../support/until.ts";
import { setHidden, translate } from "./browser_habits.ts";
import { startDashboard } from "./dashboard_process.ts";
import {
  get,
  hydrated,
  loadEnded,
  openTab,
  put,
  putSibling,
  startLoad,
  testInBrowser,
} from "./dashboard_session.ts";

testInBrowser("the demo cluster", [], {
  "siblings are shown side by side with their history, and one write reconciles them": async (
    { open, dashboard },
  ) => {
    await dashboard.ready("demo");
    const page = await open("/clusters/demo");
    await hydrated(page);
    await put(page, "colour", "teal");
    await putSibling(page, "orange");
    // If a node is suspected for a moment, a stand-in takes its writes. With a sloppy quorum the
    // next read may then miss a sibling, so the read is repeated.
    await until("both siblings are read", async () => {
      await get(page);
      return await page.isVisible("text=2 siblings of colour");
    });
    const values = await page.locator(".sibling pre.value").allInnerTexts();
    assert.deepEqual(values.toSorted(), ["orange", "teal"]);
    for (const clock of await page.locator(".sibling .version-line code").allInnerTexts()) {
      assert.match(clock, /^\[n\d′*:1\]$|^\[\] \+ n\d′*:2$/);
    }
    await page.click("#clocks-tab");
    await page.waitForSelector(".clock-pair:has-text('Neither replaces the other')");
    assert.equal(await page.locator(".picture-box .chip").count(), 2);

    await page.click("text=Keep all 2 lines");
    await page.waitForSelector('.outcome h3:text-is("colour")');
    const merged = await page.innerText(".outcome pre.value");
    assert.deepEqual(merged.split("\n").toSorted(), ["orange", "teal"]);
    await page.waitForSelector(".picture-box:has-text('replaced by 3') >> nth=1");
    assert.equal(await page.locator(".picture-arrow").count(), 2, "one write replaced both");
    await page.click("#quorums-tab");

    // The event feed must list the requests too.
    await page.waitForSelector(".feed-text:has-text('put colour: ok')");
    await page.click("[aria-label='Close what is selected']");
    await page.click(".feed button:text-is('answers') >> nth=0");
    await page.waitForSelector(".drawer .request-times");

    // The request can be replayed on the ring, even with the keyboard alone.
    const isDrawn = async () => await page.locator(".flight").count() > 0;
    await page.focus(".time-bar input");
    await page.keyboard.press("Home");
    await until("the client's message is drawn", isDrawn);
    await page.keyboard.press("Space");
    await page.waitForSelector(".time-play:text-is('Pause')");
    await page.waitForSelector(".time-play:text-is('Play')");
    await until("nothing is left on the ring", async () => !await isDrawn());
  },

  "keys are listed by prefix as plain text, and choosing one reads it": async (
    { open, dashboard },
  ) => {
    await dashboard.ready("demo");
    const key = "a +<b>  c</b>".padEnd(1_024, "x");
    const kv = `${dashboard.url}/api/clusters/demo/kv`;
    await (await fetch(`${kv}/${encodeURIComponent(key)}?w=3`, { method: "PUT", body: "odd" }))
      .text();
    assert.deepEqual((await (await fetch(`${kv}?prefix=none`)).json()).keys, []);
    const page = await open("/clusters/demo", { viewport: { width: 390, height: 800 } });
    await hydrated(page);
    await page.fill(".key-list [name=prefix]", "a +<");
    await page.click(".key-list [type=submit]");
    await page.waitForSelector(".key-list :text('1 key in all')");
    assert.equal(await page.innerText(".key-list li"), `“${key}”`);
    await page.click(".key-list li button");
    assert.equal(await page.innerText(".outcome pre.value"), "odd");
    assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= 390));
    await page.click(".key-form [value=delete]");
    await page.waitForSelector(".key-list :text('out of date')");
  },

  "times are typed with units, and a load's results stand beside the ring": async (
    { open, dashboard },
  ) => {
    await dashboard.ready("demo");
    const page = await open("/clusters/demo#load");
    await hydrated(page);
    await startLoad(page, { seconds: "300 ms", rampUpSeconds: "10 ms", keyCount: "5", name: "u" });
    await loadEnded(page, "u");
    const { runs } = await (await fetch(`${dashboard.url}/api/clusters/demo/load`)).json();
    assert.deepEqual([runs[0].plan.seconds, runs[0].plan.rampUpSeconds], [0.3, 0.01]);
    assert.equal(await page.isVisible("#load .load-answer"), true);
    assert.equal(await page.isVisible(".stage"), true);

    await openTab(page, "faults");
    await page.waitForSelector(".stage");
    await page.selectOption(".fault-form [name=kind]", "delay");
    await page.fill(".fault-form [name=ms]", "0.01 s");
    await page.click(".fault-form button:text-is('Inject')");
    await page.waitForSelector(".active-faults li:has-text('10 ms')");
  },

  "a hidden page closes its stream, and catches up when it is shown": async (
    { open, dashboard },
  ) => {
    await dashboard.ready("demo");
    const page = await open("/clusters/demo#load");
    const streams = new Set();
    page.on("request", (request) => request.url().endsWith("/events") && streams.add(request));
    page.on("requestfailed", (request) => streams.delete(request));
    await page.reload();
    await page.waitForSelector(".connection-live");
    await startLoad(page, { seconds: "3600", keyCount: "5", name: "unseen" });
    await loadEnded(page, "unseen", "running");
    assert.equal(streams.size, 1);

    await setHidden(page, true);
    await until("the stream is closed", () => streams.size === 0);
    assert.equal(await page.innerText(".connection"), "connecting");
    const loads = `${dashboard.url}/api/clusters/demo/load`;
    const { runs } = await (await fetch(loads)).json();
    await (await fetch(`${loads}/${runs.at(-1).run}/stop`, { method: "POST" })).text();

    await setHidden(page, false);
    await page.waitForSelector(".connection-live");
    await loadEnded(page, "unseen", "stopped early");
    assert.match(await page.textContent(".feed-omitted"), /while this page was hidden/);
    assert.equal(streams.size, 1);
  },

  "a translated page follows its state, and keeps the translation of the rest": async (
    { open },
  ) => {
    const page = await open("/clusters");
    await hydrated(page);
    const note = () => page.innerText(".quorum");
    const english = await note();
    await translate(page);
    await page.fill("[name=r]", "1");
    assert.match(await note(), /^R \+ W = 3 ≤ N = 3\. [A-Z][a-z ]/);
    await translate(page);
    await page.fill("[name=r]", "9");
    assert.equal(await note(), "R and W must be from 1 to N.");
    await translate(page);
    await page.fill("[name=r]", "2");
    assert.equal(await note(), english);
    assert.equal(await page.innerText(".presets a"), "THE PAPER’S 3, 2, 2");
    assert.match(await page.innerText(".clusters .curl"), /^curl -X PUT/);
  },

  "the button that starts a cluster is on the first screen": async ({ open }) => {
    const page = await open("/clusters");
    for (const [width, height] of [[1366, 768], [1280, 720], [390, 844]]) {
      await page.setViewportSize({ width, height });
      const box = await page.locator("text=Start the cluster").boundingBox();
      assert.ok(box.y + box.height <= height, `at ${width} px it begins at ${box.y} px`);
    }
  },

  "the pages work without scripts": async ({ open, dashboard }) => {
    await dashboard.ready("demo");
    const page = await open("/clusters/demo", { javaScriptEnabled: false });
    assert.deepEqual(await page.locator(".js-only:visible").allInnerTexts(), []);
    await page.fill(".key-form [name=key]", "plain");
    await page.fill(".key-form [name=value]", "old web");
    await page.click(".key-form [value=put]");
    assert.match(await page.innerText(".outcome h3"), /Stored: plain/);
    await page.fill(".key-form [name=key]", "plain");
    await page.click(".key-form [value=get]");
    assert.equal(await page.innerText(".outcome pre.value"), "old web");
    await page.evaluate(() => document.querySelector(".load-setup")?.setAttribute("open", ""));
    await page.fill(".load-form [name=seconds]", "200 ms");
    await page.click(".load-form button:text-is('Run')");
    await page.waitForURL("**#load");
    const { runs } = await (await fetch(`${dashboard.url}/api/clusters/demo/load`)).json();
    assert.equal(runs.at(-1).plan.seconds, 0.2);
    await page.click("form[aria-label='Acts on n2'] >> text=Crash");
    assert.match(await page.innerText("tr.is-killed"), /n2/);
    await page.click("form[aria-label='Acts on n2'] >> text=Remove");
    await page.waitForURL("**/plan#membership");
    await page.waitForSelector("#plan-title:text-is('If n2 is removed')");
    assert.equal(await page.evaluate(() => scrollY), 0, "only the column scrolls");
  },
});

Deno.test("the page answers while the cluster starts, a taken port is refused, a signal ends all", async () => {
  await using dashboard = await startDashboard([]);
  const page = await fetch(dashboard.url);
  assert.equal(page.status, 200);
  await page.body?.cancel();
  await dashboard.ready("demo");
  const { nodes } = await (await fetch(`${dashboard.url}/api/clusters/demo`)).json();
  const port = new URL(dashboard.url).port;

  const second = await runOwn("main.ts", ["--port", port]);
  assert.equal(second.code, 2);
  assert.match(second.err, new RegExp(`port ${port} of 127.0.0.1: it is taken`));

  const { code } = await dashboard.end("SIGTERM");
  assert.equal(code, 0);
  for (const { pid } of nodes as { pid: number }[]) {
    assert.throws(() => Deno.kill(pid, "SIGCONT"), Deno.errors.NotFound);
  }
});
