/**
 * Tests the lessons' pictures in a real browser. With UPDATE_PICTURES=1, it also writes the
 * pictures of docs/concepts.md. If a picture is shown several times, the last one is kept.
 */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import type { Page } from "playwright-core";
import hashing from "../../static/lessons/hashing.json" with { type: "json" };
import merkle from "../../static/lessons/merkle.json" with { type: "json" };
import partition from "../../static/lessons/partition.json" with { type: "json" };
import preferenceList from "../../static/lessons/preference-list.json" with { type: "json" };
import virtualNodes from "../../static/lessons/virtual-nodes.json" with { type: "json" };
import { checkPage, hydrated, testInBrowser } from "../dashboard/dashboard_session.ts";
import { figure3, RUNS } from "./picture_runs.ts";

const PICTURE = ".lesson-picture";
const STILL = { viewport: { width: 1280, height: 720 }, reducedMotion: "reduce" } as const;
const PHONE = {
  ...STILL,
  viewport: { width: 390, height: 800 },
  colorScheme: "dark",
  hasTouch: true,
} as const;

/** Opens a teacher's lesson that uses `picture`, and goes to the lesson's only stop. */
async function show(page: Page, picture: string, scenario: object, atMs: number): Promise<void> {
  const lesson = { ...hashing, picture, scenario, stops: [{ atMs, text: "Look." }] };
  await page.reload();
  await hydrated(page);
  const buffer = Buffer.from(JSON.stringify(lesson));
  await page.setInputFiles("[type=file]", {
    name: "own.json",
    mimeType: "application/json",
    buffer,
  });
  await page.waitForSelector(PICTURE);
  await page.click(".lesson-answers button");
  await page.waitForSelector(".lesson-stop.is-reached");
}

/** Waits until the picture, or its text alternative, contains `text`. */
async function waitForText(page: Page, text: string): Promise<void> {
  const picture = page.locator(PICTURE);
  await picture.getByText(text).or(picture.getByLabel(text)).first().waitFor();
}

const knob = (page: Page, name: string) => page.getByRole("slider", { name, exact: true });

const SHOWN: readonly [picture: string, scenario: object, atMs: number, words: string][] = [
  ["hashing", hashing.scenario, 90, "Adding n5 moved 4 of 20 keys, from n2"],
  ["tokens", virtualNodes.scenario, 90, "n1: 22 → 13%, n2: 9%"],
  ["walk", preferenceList.scenario, 60, "stand-in for n2, holds bread"],
  ["quorums", { ...RUNS.split, config: { sloppy: false } }, 40, "The sets overlap in n1 and n4."],
  ["quorums", RUNS.split, 200, "The sets do not overlap."],
  ["nodes", partition.scenario, 200, "n3 keeps a hint for n2."],
  ["versions", figure3("dvv"), 105.1, "A read has returned version 3 and version 4."],
  [
    "versions",
    figure3("vector-clock"),
    200,
    "after reading version 3 and version 4, [n1:3, n2:1, n4:1]",
  ],
  ["merkle", RUNS.merkle, 316.1, "through 4 of 4 levels"],
  ["merkle", merkle.scenario, 323.3, "The owners merge their copies of only what differs: 1 key."],
  ["gossip", RUNS.gossip, 1_650, "n4 is down"],
  ["ranges", RUNS.join, 300, "8 of 10 ranges change an owner. Handed over (filled): 8."],
];

/** For each picture, steps that operate its controls and check the result. */
const INTERACTIONS: Readonly<Record<string, (page: Page) => Promise<void>>> = {
  async hashing(page) {
    await knob(page, "Nodes").press("ArrowRight");
    await waitForText(page, "Adding n6 moved 3 of 20 keys, from n4");
    await waitForText(page, "Adding n6 moved 16 of 20 keys");
    await knob(page, "Nodes").press("Home");
    await waitForText(page, "20 keys on 4 nodes");
  },
  async tokens(page) {
    await knob(page, "Tokens").press("End");
    await waitForText(page, "Shares from 19% to 21%");
  },
  async walk(page) {
    await page.getByRole("checkbox", { name: "n3" }).press("Space");
    await waitForText(page, "n5 stand-in for n2");
    await knob(page, "N").press("Home");
    await waitForText(page, "The walk from cart meets n1.");
    await page.getByLabel("Key").fill("<b>list");
    await waitForText(page, "The walk from <b>list meets");
  },
  async quorums(page) {
    await page.click("text=Try other sizes");
    await knob(page, "R").press("ArrowLeft");
    await waitForText(page, "R + W = 3 ≤ N = 3: the sets can miss each other.");
    await knob(page, "W").press("End");
    await waitForText(page, "R + W = 4 > N = 3: the sets overlap");
    await knob(page, "N").press("Home");
    await waitForText(page, "R + W = 2 > N = 1");
  },
  async gossip(page) {
    await page.getByRole("button", { name: /^n1, / }).press("Enter");
    await waitForText(page, "n1 is up");
  },
};

testInBrowser("the lessons' pictures", ["--no-cluster"], {
  "each says what it shows, and follows its knobs by keyboard": async ({ open }) => {
    const page = await open("/learn/own", STILL);
    for (const [name, scenario, atMs, words] of SHOWN) {
      await show(page, name, scenario, atMs);
      await waitForText(page, words);
      await checkPage(page, name, PICTURE);
      if (Deno.env.get("UPDATE_PICTURES") === "1" && name !== "ranges") {
        await page.locator(PICTURE).screenshot({ path: `docs/concepts/${name}.png` });
      }
      // The picture of a sloppy quorum has no controls to operate.
      if (scenario !== RUNS.split) await INTERACTIONS[name]?.(page);
    }
  },

  "each fits a dark phone, where a knob follows a finger": async ({ open }) => {
    const page = await open("/learn/own", PHONE);
    for (const [name, scenario, atMs, words] of SHOWN) {
      await show(page, name, scenario, atMs);
      await waitForText(page, words);
      await checkPage(page, name, PICTURE);
      if (name !== "hashing") continue;
      const { width = 0, height = 0 } = await knob(page, "Nodes").boundingBox() ?? {};
      await knob(page, "Nodes").tap({ position: { x: width - 4, y: height / 2 } });
      await waitForText(page, "Adding n8 moved");
    }
  },

  "a scenario that does not suit a picture gets the ring, and is told what is missing": async (
    { open },
  ) => {
    const page = await open("/learn/own", STILL);
    const manyTokens = { ...RUNS.split, config: { partitioning: "random-tokens" } };
    for (
      const [name, scenario, lack] of [
        ["hashing", RUNS.split, "config.partitioning to be random-tokens"],
        ["walk", manyTokens, "at most 24 tokens in all"],
        ["quorums", { ...RUNS.split, nodes: 12 }, "at most 8 nodes"],
        ["merkle", RUNS.gossip, "a request for a key"],
      ] as const
    ) {
      await show(page, name, scenario, 10);
      await waitForText(page, `The picture “${name}” needs ${lack}`);
      assert.ok(await page.isVisible(".stage-picture"), name);
    }
  },
});
