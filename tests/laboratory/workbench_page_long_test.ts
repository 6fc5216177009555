/** The workbench in a real browser. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { checkLightAndDark, checkPage, testInBrowser } from "../dashboard/dashboard_session.ts";
import { runOwn } from "../support/programs.ts";

const LAPTOP = { viewport: { width: 1366, height: 768 } };

const field = (page, label) => page.getByLabel(label, { exact: true });

async function answered(page, text) {
  await page.locator(".bench-result:not([inert]) .bench-answer", { hasText: text }).waitFor();
}

/** Returns the sizes on the screen of the answer, of small text, and of a plot's smallest text. */
function textSizes(page) {
  return page.evaluate(() => {
    const sizeOf = (element) => parseFloat(getComputedStyle(element).fontSize);
    const labels = [...document.querySelectorAll(".plot-wide text")]
      .map((text) => Math.round(sizeOf(text) * text.getScreenCTM().a));
    const [answer, small] = [".bench-answer", ".small"].map((each) => document.querySelector(each));
    return [sizeOf(answer), sizeOf(small), Math.min(...labels)];
  });
}

async function saved(page, name) {
  const [download] = await Promise.all([
    page.waitForEvent("download"),
    page.getByRole("button", { name }).click(),
  ]);
  return await Deno.readFile(await download.path());
}

testInBrowser("the workbench", ["--no-cluster"], {
  async "from the first screen to a file that gives the same rows in a terminal"({ open }) {
    const page = await open("/experiments/own", LAPTOP);
    await answered(page, /Simulated. Mean latency: for gets from [45]\.\d+ ms.* to 1[45]/);
    const [answerPx, smallPx, labelPx] = await textSizes(page);
    assert.ok(answerPx > 1.5 * smallPx && labelPx >= smallPx, `${answerPx}, ${labelPx}`);
    assert.equal(await page.locator("h1 ~ div").first().locator(".bench-answer").count(), 1);
    assert.equal((await page.innerText("main")).match(/original/g).length, 1);
    const parts = await page.locator(".bench-result :is(table, .plot-wide)").all();
    assert.equal(parts.length, 5);
    // The fifth part, the table of all requests, may be below the first screen.
    for (const part of parts.slice(0, 4)) {
      const { y, height } = await part.boundingBox();
      assert.ok(y + height <= 768, `ends at ${y + height}`);
    }
    assert.ok(
      await page.locator("main :is(input, select, textarea, button, summary, a):visible").count() <=
        44,
    );
    await checkLightAndDark(page, "the first screen");

    // A key opens the menu. It must not choose an entry that the user has not seen.
    await field(page, "Vary").press("ArrowDown");
    assert.equal(await field(page, "Nodes").inputValue(), "8");
    await page.waitForSelector("#vary:open");
    await page.keyboard.press("Escape");
    await field(page, "Vary").pressSequentially("Nodes");
    assert.equal(await field(page, "Nodes").inputValue(), "8");
    await page.keyboard.press("Enter");
    assert.equal(await field(page, "Nodes").inputValue(), "4, 8, 16");
    await field(page, "fix Nodes").click();
    await field(page, "Nodes").and(page.locator(":focus")).waitFor();
    assert.equal(await field(page, "Nodes").inputValue(), "8");
    await field(page, "Requests").fill("many");
    await page.locator(".control .field-error", { hasText: /“Requests” must be/ }).waitFor();
    await field(page, "Requests").fill("50");
    await field(page, "R, for a get").fill("1, 2");
    await answered(page, /Simulated. Latency of the slowest 1%.*R=2/);
    await page.click("text=JSON and all settings");
    await page.waitForFunction(() =>
      document.querySelector("#json").getBoundingClientRect().bottom < 768
    );
    const question = JSON.parse(await page.inputValue("#json"));
    assert.deepEqual(question.vary, { "config.r": [1, 2] });
    await page.fill(
      "#json",
      JSON.stringify({ ...question, seed: 7, vary: { "config.r": [1, 4] } }),
    );
    await answered(page, /Simulated. Latency.*R=4/);
    assert.equal(await field(page, "R, for a get").inputValue(), "1, 4");

    const text = async (name) => new TextDecoder().decode(await saved(page, name));
    const dir = await Deno.makeTempDir();
    try {
      await Deno.writeFile(join(dir, "own.json"), await saved(page, "Save the question"));
      await runOwn("cli/experiment.ts", ["run", join(dir, "own.json"), "--out", join(dir, "out")]);
      const [rows, all] = ["rows", "all"].map((name) =>
        Deno.readTextFileSync(join(dir, `out/${name}.csv`))
      );
      assert.equal(await text("Save the rows"), rows + all.slice(all.indexOf("\n") + 1));
    } finally {
      await Deno.remove(dir, { recursive: true });
    }
    assert.match(await text("Download SVG"), /^<svg.*95% intervals/s);
    assert.match(await text("Download PNG"), /^.PNG/);

    const { pathname, hash } = new URL(page.url());
    await page.goBack();
    await answered(page, /R=2/);
    const phone = await open(pathname + hash, { viewport: { width: 390, height: 844 } });
    await answered(phone, /Simulated. Latency.*R=4/);
    await field(phone, "Add a fault").selectOption("A partition");
    await phone.waitForSelector("text=n1 and n2 cannot reach the others");
    await answered(phone, /Simulated. Latency/);
    await checkPage(phone, "a link on a phone");

    await page.locator(".plot-wide [data-point='1']").last().click();
    const [replay] = await Promise.all([page.waitForEvent("popup"), page.click("dialog a")]);
    await replay.waitForSelector("h1:text('Time machine')");
  },

  async "a dropped question runs on real processes, and its result outlasts a reload"({ open }) {
    const page = await open("/experiments/own", LAPTOP);
    const question = { question: "?", nodes: 3, workload: { operations: 20, rate: 20 } };
    const dataTransfer = await page.evaluateHandle((text) => {
      const transfer = new DataTransfer();
      transfer.items.add(new File([text], "q.json"));
      return transfer;
    }, JSON.stringify(question));
    await page.dispatchEvent(".bench", "drop", { dataTransfer });
    await answered(page, /Simulated. Operations served/);
    await field(page, "Real processes").check();
    await answered(page, /On real processes. Operations served: for gets 100%/);
    await page.reload();
    await page.waitForSelector("text=solid: real, dashed: simulated");
    await page.waitForSelector("[role=status] >> text=run 1");
  },
});
