/** The stage in a real browser: by mouse, keyboard and touch. */
import assert from "node:assert/strict";
import type { Page } from "playwright-core";
import { BEATS } from "../../islands/stage/beats.ts";
import { checkLightAndDark, checkPage, testInBrowser } from "../dashboard/dashboard_session.ts";
import { overlapsIn } from "./overlaps.ts";

const LAPTOP = { viewport: { width: 1280, height: 720 } };
const STILL = { ...LAPTOP, reducedMotion: "reduce" } as const;
const FREE = "/?view=quorums";
const FILLED = "main button:not(.secondary, .quiet, [role=tab])";
const SIBLINGS = "300.add.Ann_2300.split_4300.add.Ann_6300.add.Bob";
const knob = (page: Page, name: string) => page.getByLabel(name, { exact: true });
const button = (page: Page, name: string) => page.getByRole("button", { name, exact: true });
const says = (page: Page, text: string) =>
  page.waitForSelector(`.stage-sentence:has-text('${text}')`);
const node = (words: string) => `.disc[aria-label^='${words}']`;

async function assertFits(page: Page): Promise<void> {
  assert.equal(await page.evaluate(() => document.documentElement.scrollHeight), 720);
}

/**
 * Returns how many animation frames the page requests during ten screen frames. Two frames are
 * skipped first, because pending effects may still need them.
 */
function framesAskedFor(page: Page): Promise<number> {
  return page.evaluate(async () => {
    const ask = requestAnimationFrame;
    let count = 0;
    for (let frame = -2; frame < 10; frame++) {
      if (frame === 0) globalThis.requestAnimationFrame = (draw) => (count++, ask(draw));
      await new Promise((done) => ask(done));
    }
    return count;
  });
}

const tells = (page: Page, beat: number) =>
  page.getByRole("status").getByText(BEATS[beat].sentence).waitFor();

testInBrowser("the stage", ["--no-cluster"], {
  "the story is told by keys, and hands its run over to the free stage": async ({ open }) => {
    const served = await open("/", { ...LAPTOP, javaScriptEnabled: false });
    assert.equal(await served.locator(".story .disc").count(), 5);
    const page = await open("/", LAPTOP);
    await checkLightAndDark(page, "the story's first screen");
    await page.locator(".story-next:enabled").press("Enter");
    await page.waitForSelector(".flight .chip");
    await page.keyboard.press("Space");
    await tells(page, 2);
    await page.keyboard.press("PageUp");
    await tells(page, 1);
    for (let beat = 2; beat < BEATS.length; beat++) {
      await page.keyboard.press("PageDown");
      await tells(page, beat);
      assert.equal(await page.locator(FILLED).count(), 1);
      await assertFits(page);
    }
    assert.equal(new URL(page.url()).search, "");
    await page.keyboard.press("PageDown");
    await page.waitForSelector("h1:focus");
    const drawer = button(page, "Show all settings and the debugger");
    await drawer.dispatchEvent("click", { detail: 2 });
    assert.doesNotMatch(page.url(), /drawer/, "the rest of a double click is ignored");
    await page.waitForSelector(node("n2, up, owner, holds milk, bread, eggs, tea, rice"));
    assert.equal(await page.locator(".ways-on a").count(), 2);
    await knob(page, "W").waitFor();
    await page.goBack();
    await tells(page, BEATS.length - 1);
    await page.locator(".story-next:focus").press("PageUp");
    await tells(page, BEATS.length - 2);
    await page.click("text=Skip the story");
    await button(page, "Split the network").waitFor();
    await page.reload();
    await button(page, "Split the network").waitFor();
    await page.goBack();
    await tells(page, BEATS.length - 2);
    await page.click("nav >> text=Explore");
    await button(page, "Add milk").click();
    await tells(page, 1);
  },

  "while the simulator is loading, the story's picture pales, also with reduced motion": async (
    { open },
  ) => {
    const page = await open("/glossary", STILL);
    await page.context().route(/timeline_worker/, () => {});
    await page.goto(new URL("/", page.url()).href);
    await button(page, "Add milk").click();
    await page.waitForFunction(() =>
      getComputedStyle(document.querySelector(".story > figure")).opacity < 0.5
    );
  },

  "on a phone, the story's ring and button share one screen": async ({ open }) => {
    const viewport = { width: 390, height: 664 };
    const page = await open("/", { ...STILL, viewport, hasTouch: true });
    const ends = [
      "n3, up, owner, holds milk",
      "n3, down",
      "n4, up, stand-in",
      "n3, up, owner, holds milk, bread",
      "n3, up",
      "n4, up, stand-in, holds milk, bread, tea",
      "n2, up, owner, holds 2 siblings",
      "n2, up, owner, holds milk, bread, eggs, tea, rice",
    ];
    for (const [i, end] of ends.entries()) {
      await button(page, BEATS[i + 1].button).tap();
      await page.waitForSelector(node(end));
      const { y, height } = await page.locator(".story-next").boundingBox();
      assert.ok(y + height <= viewport.height, `beat ${i + 1}`);
      assert.equal(await page.evaluate(() => scrollY), 0);
      assert.deepEqual(await overlapsIn(page), [], `beat ${i + 1}`);
    }
    await checkPage(page, "the story on a phone");
    for (const [width, height] of [[667, 331], [667, 375], [844, 390], [768, 1024]]) {
      await page.setViewportSize({ width, height });
      const [next, ring] = await Promise.all(
        [".story-next", ".stage-ring"].map((each) => page.locator(each).boundingBox()),
      );
      for (const box of [next, ring]) assert.ok(box.y + box.height <= height, `${width} px`);
      assert.ok(ring.width > 0.45 * Math.min(width, height), `${width} px: ${ring.width}`);
    }
  },

  "a first write plays by itself on a plain page, and three clicks give a stale read": async (
    { open },
  ) => {
    const page = await open(FREE, LAPTOP);
    await page.waitForSelector(".flight .chip");
    await says(page, "answered late");
    assert.equal(await page.locator(FILLED).count(), 1);
    await checkLightAndDark(page, "the stage");
    await button(page, "Play").waitFor();
    assert.equal(await framesAskedFor(page), 0, "at rest");

    await button(page, "Split the network").click();
    await page.waitForSelector("[aria-label='A wall separates n1, n2, n5 from n3, n4']");
    await button(page, "Add an item, Ann").click();
    await page.waitForSelector("[aria-label='n5 keeps a hint for n3.']");
    await says(page, "write succeeded");
    await button(page, "Read, Bob").click();
    await button(page, "Why? Bob: stale read").click();
    await page.waitForSelector(".why-cause:has-text('because the network was split')");
    assert.doesNotMatch(await page.innerText(".is-why"), /needed R = 2/);
    await page.waitForSelector(".tally.is-waiting");
    await page.waitForSelector(".tally.is-served >> nth=1");
    await assertFits(page);
    await page.click(".is-why summary");
    assert.match(await page.innerText(".is-why"), /needed R = 2/);
    await checkPage(page, "the stage, asked why");

    await button(page, "Show that run").click();
    const withWall = "figure:has([aria-label^='A wall']) figcaption";
    await page.waitForSelector("figcaption:has-text('The run without this fault')");
    await page.waitForFunction(() => document.querySelectorAll(".walls").length === 1);
    assert.match(await page.innerText(withWall), /^As it happened/);
    await page.waitForURL(/#run=/);
    await page.goBack();
    await button(page, "Show all settings and the debugger").click();
    await page.reload();
    await button(page, "Hide all settings and the debugger").waitFor();
    await button(page, "Why? Bob: stale read").waitFor();
  },

  "a lecturer drives the one time bar by keys, also right after a click": async ({ open }) => {
    const page = await open(FREE, STILL);
    await says(page, "answered late");
    await page.keyboard.press("Shift+ArrowLeft");
    await says(page, "Ann sends “milk”");
    const sentAt = await page.getAttribute(".time-bar input", "aria-valuetext");
    await page.keyboard.press("ArrowRight");
    await page.waitForSelector(`.time-bar input:not([aria-valuetext='${sentAt}'])`);
    await page.keyboard.press("PageUp");
    await page.waitForSelector(`.time-bar input[aria-valuetext='${sentAt}']`);
    await knob(page, "Time in the run").press("PageDown");
    await page.waitForSelector(`.time-bar input:not([aria-valuetext='${sentAt}'])`);
    await button(page, "Step back").click();
    await page.waitForSelector(`.time-bar input[aria-valuetext='${sentAt}']`);

    assert.match(await page.innerText(".marks-legend"), /^Marks:\s+write$/);
    const box = await knob(page, "Time in the run").boundingBox();
    const shares = [[0.2, "Ann asks"], [0.6, "Ann sends “milk”"], [0.99, "answered late"]];
    for (const [share, words] of shares) {
      await page.mouse.click(box.x + share * box.width, box.y + box.height / 2);
      await says(page, words);
    }

    assert.equal(await page.getByText("Back undoes").count(), 0);
    await button(page, "Add an item, Bob").click();
    await page.getByText("The browser’s Back undoes a step.").waitFor();
    await says(page, "Bob’s write succeeded");
    const address = page.url();
    await page.getByRole("tab", { name: "Quorums and hints" }).click();
    await page.keyboard.press("Shift+ArrowLeft");
    await says(page, "Bob sends");
    await button(page, "Read, Ann").click();
    await button(page, "Why? Ann: read").waitFor();
    await page.keyboard.press("Space");
    await button(page, "Pause").waitFor();
    await page.goBack();
    assert.equal(page.url(), address, "Space has not pressed the button again");
    await button(page, "Show all settings and the debugger").click();
    assert.equal(await page.locator(".time-bar").count(), 1);
  },

  "by keyboard, with reduced motion; the address holds the state, and Back works": async (
    { open },
  ) => {
    const page = await open(FREE, STILL);
    await says(page, "answered late");
    await knob(page, "W").press("ArrowUp");
    await says(page, "(W = 3)");
    await knob(page, "N").press("ArrowUp");
    await page.waitForSelector(node("n4, up, owner"));
    await page.goBack();
    await page.waitForSelector(node("n4, up, owner"), { state: "detached" });
    await page.press(node("n2, up"), "Enter");
    await page.waitForSelector(".node-menu:has-text('milk [n1:1]')");
    await checkPage(page, "a node's menu");
    await page.keyboard.press("Enter");
    await page.waitForSelector(`${node("n2, down")}:focus`);
    await page.press(node("n4, up"), "Space");
    await button(page, "Cut off").press("Enter");
    await says(page, "n4 cannot reach the others");
    const { search } = new URL(page.url());
    assert.equal(search, "?w=3&stored=true&acts=300.add.Ann_2300.crash.n2_4300.move.n4");

    await page.goBack();
    await says(page, "n2 has crashed");
    await page.goBack();
    await page.waitForSelector(node("n2, up"));
    await page.goForward();
    await page.waitForSelector(node("n2, down"));
    const linked = await open(`/simulate${search}`, STILL);
    await says(linked, "n4 cannot reach the others");
    for (const name of ["Nodes", "Sloppy", "Time in the run"]) {
      const { y, height } = await knob(linked, name).boundingBox();
      assert.ok(y + height <= 720, name);
    }
    await checkPage(linked, "the stage with its drawer");
    const lost = await open("/?n=1&acts=300.add.Ann_2300.wipe.n1_4300.crash.n2", STILL);
    await button(lost, "Why? Ann: write lost").click();
    await lost.waitForSelector(".why-cause:has-text('because n1 lost a disk')");
    const wrong = await open("/?w=many");
    await wrong.waitForSelector("[role=alert]:has-text('w must be a whole number')");
    await page.click("footer >> text=Glossary");
    await checkPage(page, "the glossary");
    await page.addInitScript("delete Uint8Array.fromBase64");
    await page.goto(new URL("/simulate", page.url()).href);
    await page.waitForSelector("[role=alert]:has-text('This browser is too old')");
  },

  "each view plays its example, is calm, fills a hall, and keeps what was chosen": async (
    { open },
  ) => {
    const page = await open("/?view=hashing", STILL);
    const tab = (name: string) => page.getByRole("tab", { name }).click();
    const headings = new Set();
    await page.getByRole("textbox").fill("<b>list");
    for (
      const [name, end] of [
        ["Gossip", "believe that n3 is down"],
        ["Anti-entropy", "equal again"],
        ["Consistent hashing", "from n5"],
        ["Vector clocks", "Neither replaces"],
      ]
    ) {
      await tab(name);
      await page.click(".cart-example");
      await page.getByRole("status").filter({ hasText: end }).waitFor();
      headings.add(await page.innerText("h1"));
      assert.deepEqual(await overlapsIn(page), [], name);
      await assertFits(page);
      await checkPage(page, name, "main");
    }
    assert.equal(headings.size, 4);
    for (const name of [/^1 ?milk/, /^4 ?milk/]) {
      await page.getByRole("button", { name }).press("Enter");
    }
    await tab("Consistent hashing");
    await page.getByText("“<b>list” belongs to").waitFor();
    await tab("Vector clocks");
    await page.getByText("Version 4 replaces version 1").waitFor();
    await page.goBack();
    await page.waitForURL(/join\.n6&view=clocks$/);

    await page.setViewportSize({ width: 1920, height: 1080 });
    const size = await page.$eval(".stage-sentence", (each) => getComputedStyle(each).fontSize);
    assert.ok(parseFloat(size) >= 23, size);
  },

  "traffic is counted, and a knob shows what a strict quorum costs": async ({ open }) => {
    const page = await open("/simulate", STILL);
    const cell = (figure: string, when = "now") => `[data-figure=${figure}] .is-${when}`;
    await knob(page, "Background traffic").check();
    await button(page, "Split the network").click();
    await page.waitForSelector(`${cell("Stale")}:not(:text-is('0'))`);
    const stale = await page.innerText(cell("Stale"));
    await button(page, "Why? Stale").click();
    await page.waitForSelector(".is-why:has-text('Show that run')");
    await button(page, "Close").click();
    await page.waitForSelector("[aria-label='Why? Stale']:focus");
    await knob(page, "Sloppy").uncheck();
    await page.waitForSelector(`${cell("Stale")}:text-is('0')`);
    assert.equal(await page.innerText(cell("Stale", "before")), stale);
    await checkPage(page, "the stage with counts", ".cart-people");
  },

  "by touch, dark and narrow": async ({ open }) => {
    const viewport = { width: 390, height: 800 };
    const page = await open("/simulate", {
      ...STILL,
      viewport,
      hasTouch: true,
      colorScheme: "dark",
    });
    await page.tap(`${node("n3, up")}`);
    await button(page, "Crash").tap();
    await page.tap(`${node("n3, down")}`);
    await button(page, "Restart").tap();
    await button(page, "Add a node").tap();
    await page.waitForSelector(node("n6, up"));
    await page.tap(`${node("n1, up")}`);
    await button(page, "Remove").tap();
    await page.waitForSelector(node("n1, gone"));
    await page.tap(".stepper:has(#knob-r) .is-down");
    await page.waitForURL(/\?r=1&/);
    await checkPage(page, "the stage, dark and narrow");
  },

  "nothing overlaps with 3, 5 and 9 nodes, wide and narrow": async ({ open, dashboard }) => {
    const page = await open(FREE, STILL);
    const three = "_6310.add.Ann_6311.add.Bob_8300.heal_10300.read.Ann";
    for (const knobs of ["nodes=3", "nodes=5", "nodes=9", "nodes=9&n=7&r=4&w=5"]) {
      for (const acts of [SIBLINGS, SIBLINGS + three, "300.add.Ann_2300.crash.n2_4300.add.Ann"]) {
        await page.goto(`${dashboard.url}/?${knobs}&acts=${acts}`);
        await page.waitForSelector(".tally:not(.is-waiting)");
        for (const width of [390, 1280]) {
          await page.setViewportSize({ width, height: 720 });
          assert.deepEqual(await overlapsIn(page), [], `${page.url()} at ${width} px`);
        }
      }
    }
  },
});
