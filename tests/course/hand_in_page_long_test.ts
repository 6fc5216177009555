/**
 * Tests the page `/learn` in a real browser, and how a student's work gets from there to the
 * teacher.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import type { Page } from "playwright-core";
import { LADDER } from "../../cli/exercise/ladder.ts";
import type { Lesson } from "../../islands/lesson/lesson.ts";
import { LESSONS } from "../../server/pages/lessons.ts";
import { checkPage, hydrated, testInBrowser } from "../dashboard/dashboard_session.ts";
import { withDirectory } from "../support/live_cluster.ts";
import { grade } from "./hand_ins.ts";

const button = (page: Page, name: string | RegExp) =>
  page.getByRole("button", { name, exact: true });

testInBrowser("the page /learn", ["--no-cluster"], {
  "it leads to the lessons, the stage and the programming exercises": async ({ open }) => {
    const page = await open("/learn", { colorScheme: "dark" });
    await hydrated(page);
    await checkPage(page, "learn");
    const texts = (selector: string) => page.locator(selector).allInnerTexts();
    assert.deepEqual(await texts(".lessons a"), LESSONS.map(({ title }) => title));
    assert.deepEqual(
      await texts("[aria-labelledby=programming] li code"),
      LADDER.map(({ name }) => `${name}.ts`),
    );
    assert.match(await page.innerText("main"), /deno task exercise --start/);
    await page.click("nav >> text=Explore");
    await page.waitForSelector(".stage");
  },

  "grade reads the file that a student saves": async ({ open }) => {
    const { id, question, task } = LESSONS.find(({ id }) => id === "siblings") as Lesson;
    assert.ok(task?.kind === "edit");
    const page = await open(`/learn/${id}`, { reducedMotion: "reduce" });
    await hydrated(page);
    await button(page, question.answers[question.right === 0 ? 1 : 0] ?? "").click();
    do await button(page, /^Continue/).click(); while (await page.isVisible(".lesson-stop"));
    await button(page, "Now you").click();
    for (const step of task.solution) {
      await page.getByLabel("At, ms").fill(`${step.atMs}`);
      await button(page, new RegExp(`^Send ${step.act} .*${step.node}$`)).click();
      await page.waitForSelector(".lesson-task .run-verdict");
    }
    await page.waitForSelector(".lesson-task .run-verdict:has-text('✓')");
    // A later attempt must not overwrite the saved solution.
    await button(page, "Start again").click();
    await page.waitForSelector("text=Your solution is kept");
    await button(page, /^Send get .*n1$/).first().click();
    await page.waitForSelector(".lesson-task .run-verdict");
    await page.click("header >> text=Lessons");
    await page.waitForSelector("text=✗ surprised · ✓ task solved");
    await page.getByLabel("Your name").fill(" Zoë O'Neil/2 ");
    const [download] = await Promise.all([
      page.waitForEvent("download"),
      button(page, "Save my work").click(),
    ]);
    assert.equal(download.suggestedFilename(), "dynamo-work-Zoë-O-Neil-2.json");
    await withDirectory(async (dir) => {
      await download.saveAs(join(dir, download.suggestedFilename()));
      const { rows } = await grade(dir);
      assert.deepEqual(rows.filter((row) => row[2] !== "missing").map((row) => row.slice(0, 3)), [
        ["Zoë O'Neil/2", `question:${id}`, "fail"],
        ["Zoë O'Neil/2", `task:${id}`, "pass"],
      ]);
    });
  },
});
