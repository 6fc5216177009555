/** Lessons and exercises in a real browser. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { checkPage, hydrated, testInBrowser } from "./dashboard_session.ts";

testInBrowser("the lessons", ["--no-cluster"], {
  "a lesson is done from start to end, a bug is found, and a teacher saves the answers": async (
    { open },
  ) => {
    const page = await open("/learn");
    await hydrated(page);
    await checkPage(page, "lessons");
    await page.click("text=Two versions are born");
    await hydrated(page);
    await page.click("text=Both writes");
    await page.waitForSelector("text=✓ That is right.");
    await page.waitForSelector(".marks li:has-text('2 siblings')");
    await checkPage(page, "lesson");
    await page.click("text=All lessons");
    await page.waitForSelector("text=✓ predicted");

    await page.click("text=Find the bug: nodes");
    await page.click("text=Two carts, one node");
    await hydrated(page);
    await page.waitForSelector(".lesson-violation:has-text('no-lost-write')");
    await page.click("text=Show a hint");
    await page.click("text=Reads ask too few replicas");
    await page.waitForSelector("text=✗ Not quite.");
    await page.click("text=cannot tell two clients of one node apart");
    await page.waitForSelector("text=Riak introduced dotted version vectors");
    await checkPage(page, "exercise");
    await page.click("header >> text=Find the bug");
    const [download] = await Promise.all([
      page.waitForEvent("download"),
      page.click("text=Save the answers"),
    ]);
    const csv = await Deno.readTextFile(await download.path());
    assert.deepEqual(csv.split("\r\n").slice(1, 4).map((line) => line.split(",")[0]), [
      "siblings",
      "vector-clock-per-node",
      "vector-clock-per-node",
    ]);
  },

  "a teacher's own lesson opens from a file and from a link; mistakes are named": async (
    { open, dashboard },
  ) => {
    const page = await open("/learn/own", { colorScheme: "dark" });
    await hydrated(page);
    const choose = async (text: string) =>
      await page.setInputFiles("[type=file]", {
        name: "lesson.json",
        mimeType: "application/json",
        buffer: Buffer.from(text),
      });
    await choose("{");
    await page.waitForSelector("[role=alert]:has-text('not JSON')");
    const pattern = await (await fetch(`${dashboard.url}/learn/siblings.json`)).json();
    await choose(JSON.stringify({ ...pattern, minutes: 0 }));
    await page.waitForSelector("[role=alert]:has-text('minutes must be')");
    await choose(JSON.stringify({ ...pattern, title: "My own lesson" }));
    await page.click("text=Make a link to this lesson");
    await page.waitForSelector("text=now holds the lesson");
    const { pathname, hash } = new URL(page.url());
    const student = await open(pathname + hash, { viewport: { width: 390, height: 800 } });
    await student.waitForSelector("h1:text-is('My own lesson')");
    await student.click("text=Both writes");
    await student.waitForSelector(".time-machine");
    await checkPage(student, "own lesson, narrow");
  },
});
