/** Runs every experiment with its defaults, so that no card shows figures of an older simulator. */
import assert from "node:assert/strict";
import { recordingOf } from "../../lib/experiments/cards/card.ts";
import { CARDS, RECORDINGS } from "../../lib/experiments/cards/cards.ts";
import { readResult } from "../../lib/experiments/report/result.ts";
import { withDirectory } from "../support/live_cluster.ts";
import { runOwn } from "../support/programs.ts";

for (const [name, define] of Object.entries(CARDS)) {
  Deno.test(`cards: ${name} still gives its recording`, () =>
    withDirectory(async (out) => {
      const { code, err } = await runOwn("cli/experiment.ts", ["run", name, "--out", out]);
      assert.equal(code, 0, err);
      const result = readResult(JSON.parse(await Deno.readTextFile(`${out}/result.json`)));
      const advice = `record ${name} again with tools/record_cards.ts`;
      assert.deepEqual(recordingOf(define, result), RECORDINGS[name], advice);
    }));
}
