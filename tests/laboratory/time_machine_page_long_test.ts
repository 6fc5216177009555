/**
 * Tests the time machine in a real browser: its worker, its links, its saved files, and manual
 * changes to a run.
 */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { dirname } from "node:path";
import type { Page } from "playwright-core";
import { linkTo } from "../../islands/time_machine/link.ts";
import { UNCHANGED } from "../../islands/time_machine/time_machine.ts";
import { Run, runScenario } from "../../lib/simulation/run.ts";
import { parseScenario, parseScenarioText } from "../../lib/simulation/scenario/scenario.ts";
import { fuzz, simulate } from "../../nodes/client/simulation.ts";
import { translate } from "../dashboard/browser_habits.ts";
import { checkPage, hydrated, testInBrowser } from "../dashboard/dashboard_session.ts";

const hashOf = async (page: Page) =>
  await page.locator("[data-trace-hash]").getAttribute("data-trace-hash");

/** Opens an example and waits until its run has replaced the one that the page had before. */
async function show(page: Page, example: string): Promise<void> {
  await hydrated(page);
  await page.click(`text=${example}`);
  await page.waitForSelector(`.examples [aria-pressed=true]:text-is('${example}')`);
  await page.waitForSelector(".time-now:not([aria-busy=true])");
}

async function expectsOneCart(cluster) {
  for (const item of ["<b>crème</b>", "milk"]) await cluster.client().update("cart", () => item);
  await cluster.settle();
  assert.notEqual((await cluster.client().get("cart")).found, "siblings");
}

testInBrowser("the time machine", ["--no-cluster"], {
  "step, change, compare, share and replay a run": async ({ open }) => {
    const page = await open("/simulate");
    await show(page, "A node fails");
    await page.waitForSelector(".marks li >> nth=3");
    await checkPage(page, "time machine");

    await page.click(".marks button:has(.mark-fault)");
    await page.waitForSelector(".time-now:text('300 ms')");
    await page.keyboard.press("ArrowRight");
    await page.waitForSelector("[aria-label^='n2, down']");

    await page.click("#run-tab");
    const before = await hashOf(page);
    await page.click("#change-tab");
    await page.check("text=Keep this run beside the changed one");
    await page.selectOption(".change-run select >> nth=0", "n3");
    await page.click("button:text-is('Crash')");
    await page.waitForSelector("figcaption:has-text('The run with your change')");
    await page.waitForSelector(".time-now:has-text('ms')");
    await page.click("[aria-label='Step forward']", { modifiers: ["Shift"] });
    await page.waitForSelector(".stage-picture [aria-label*='differs from the other run']");
    await checkPage(page, "time machine, forked");

    await page.click("#run-tab");
    const changed = await hashOf(page);
    assert.notEqual(changed, before);
    const [download] = await Promise.all([
      page.waitForEvent("download"),
      page.click("text=Save as a file"),
    ]);
    const file = await Deno.readTextFile(await download.path());
    assert.equal(runScenario(parseScenarioText(file)).traceHash, changed);

    const [trace] = await Promise.all([page.waitForEvent("download"), page.click("text=ShiViz")]);
    assert.match(
      await Deno.readTextFile(await trace.path()),
      /^\(\?<event>.*\n\nsends .*\nclients \{"clients":1\}/,
    );

    await page.getByRole("tab", { name: "Vector clocks" }).click();
    await page.waitForSelector(".time-sides figure:last-child .picture-box .chip");
    await page.click("text=Link to this");
    await page.waitForSelector("text=now holds the run");
    const at = await page.innerText(".time-now");
    const { pathname, search, hash } = new URL(page.url());
    const second = await open(pathname + search + hash, {
      colorScheme: "dark",
      viewport: { width: 390, height: 800 },
    });
    await second.waitForSelector(".time-machine #clocks-tab[aria-selected=true]");
    await second.click("#run-tab");
    assert.equal(await hashOf(second), changed);
    assert.equal(await second.innerText(".time-now"), at);
    await checkPage(second, "time machine, dark and narrow");

    const buffer = Buffer.from(JSON.stringify({ ...JSON.parse(file), release: "0.0.1" }));
    await second.setInputFiles("input[type=file]", { name: "old.json", mimeType: "", buffer });
    await second.waitForSelector("[role=status]:has-text('saved by release 0.0.1')");
  },

  "ring and diagram are in sight, and show values, hints and requests": async ({ open }) => {
    const page = await open("/simulate", { viewport: { width: 1280, height: 720 } });
    await show(page, "Two clients write at once");
    for (const drawing of [".stage-picture", ".time-bar", ".space-time"]) {
      const box = await page.locator(drawing).boundingBox();
      assert.ok(box !== null && box.y + box.height <= 720, `${drawing}: ${JSON.stringify(box)}`);
    }
    await page.click(".marks button:has-text('2 siblings: “milk” and “bread”') >> nth=0");
    await page.waitForSelector("[aria-label^='n1, up, owner, holds 2 siblings: milk and bread']");
    await page.waitForSelector(
      ".client-log li[aria-current=true]:has-text('reads cart via n2: 2 siblings')",
    );
    assert.doesNotMatch(await page.innerText(".client-log"), /eggs/);
    await page.click("#keys-tab");
    await page.waitForSelector(".key-copies li:has-text('milk [n1:1]')");
    await checkPage(page, "time machine, with siblings");

    await show(page, "A node fails");
    await page.waitForSelector(".ring-key select");
    assert.match(await page.inputValue(".ring-key select"), /^k\d$/);
    await page.click("#marks-tab");
    await page.click(".marks button:has-text('n5 keeps k0') >> nth=0");
    await page.waitForSelector(".copy[data-node=n5]:has-text('for n2')");
    await page.waitForSelector("[aria-label^='n5, up'][aria-label*='as a hint for n2']");
    await page.waitForSelector(".marks li:has-text('n5 has delivered its hint of k0')");
    await page.setViewportSize({ width: 390, height: 800 });
    await checkPage(page, "time machine, narrow, with a hint");

    await page.click("#change-tab");
    const values = () => page.$$eval("option", (all) => all.map(({ value }) => value));
    const untranslated = await values();
    await translate(page);
    assert.deepEqual(await values(), untranslated);
    assert.ok(untranslated.includes("update"));
  },

  "a message says what caused it; bad links and files say what is wrong": async ({ open }) => {
    const page = await open("/simulate");
    await show(page, "A put and a get");
    for (let i = 0; i < 4; i++) await page.keyboard.press("ArrowRight");
    await page.click(".in-flight button:has-text('n1 → n2')");
    await page.waitForSelector(".message-story .causes li");
    await page.click("text=Lose it");
    await page.waitForSelector(".marks li:has-text('from n1 to n2 are lost')");

    await show(page, "A stale read");
    await page.click("button[aria-label^='Why?'] >> nth=0");
    await checkPage(page, "time machine, asked why");
    await page.click("text=Show that run");
    await page.waitForSelector("figcaption:has-text('The run in which the read waits for')");
    await checkPage(page, "time machine, with an explanation");

    await page.click("#run-tab");
    await page.setInputFiles("[type=file]", {
      name: "run.json",
      mimeType: "application/json",
      buffer: Buffer.from('{"nodes": "many"}'),
    });
    await page.waitForSelector("[role=alert]:has-text('nodes must be')");
    const broken = await open("/simulate#run=abc");
    await broken.waitForSelector("[role=alert]:has-text('This link is incomplete')");
  },

  "a link to one request shows it alone, from start to end": async ({ open }) => {
    const workload = { kind: "mix", clients: 8, keys: 6, operations: 60 };
    const scenario = { nodes: 5, network: { latency: "30", clients: "2" }, workload };
    const run = Run.start(parseScenario(scenario));
    run.advance(Infinity);
    const { kind, key, startedAt, endedAt: at } = run.driver.history.get(20);
    const page = await open(`/simulate${await linkTo({ ...UNCHANGED, scenario, key, at })}`);
    await page.waitForSelector(`.time-followed h2:has-text(': ${kind} ${key} (')`);
    const period = await page.getAttribute(".space-time", "aria-label");
    const [from, to] = period.match(/[\d.]+/g).map((ms) => ms * 1_000);
    assert.ok(from <= startedAt && at <= to, period);
    await page.waitForFunction(() => {
      const [log, line] = [".client-log", ".client-log [aria-current=true]"]
        .map((each) => document.querySelector(each).getBoundingClientRect());
      return log.top - 1 <= line.top && line.bottom <= log.bottom + 1;
    });
    await checkPage(page, "time machine, following a request");

    await page.click(".client-log [aria-current=true] button");
    // At the request's start, its only message is the one from its client.
    await page.waitForSelector(".in-flight button:has-text('clients →')");
    assert.equal(await page.locator(".in-flight button").count(), 1);
    await page.click("text=Show all messages");
    await page.waitForSelector("text=Messages around");
    assert.ok(await page.locator(".in-flight button").count() > 1);
  },

  "the file of a failed fuzz opens, with the user's values as text": async ({ open }) => {
    const { file, seed, faults } = await fuzz({}, expectsOneCart).catch((error) => error);
    const page = await open("/simulate");
    await hydrated(page);
    await page.click("#run-tab");
    await page.setInputFiles("[type=file]", file);
    await page.waitForSelector(".marks li:has-text('<b>crème</b>')", { state: "attached" });
    const { traceHash } = await simulate(
      { seed, faults },
      (cluster) => expectsOneCart(cluster).catch(() => {}),
    );
    await page.click("#run-tab");
    assert.equal(await hashOf(page), traceHash);
    await checkPage(page, "time machine, with a user's run");
    await Deno.remove(dirname(file), { recursive: true });
  },
});
