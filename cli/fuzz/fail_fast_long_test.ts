import assert from "node:assert/strict";
import { join } from "node:path";
import { CACHED_ONLY, ownPath } from "../../nodes/system/installation.ts";
import { withDirectory } from "../../tests/support/live_cluster.ts";
import { runProgram } from "../../tests/support/programs.ts";

/**
 * The source of fake workers. Seeds 3, 5 and 12 fail, and seeds 2 and 3 finish after the later
 * ones.
 */
const WORKERS = `
  import { emptySummary } from "${import.meta.resolve("../../lib/simulation/scenario/fuzz.ts")}";
  globalThis.Worker = class {
    postMessage({ seed }) {
      if (seed === 20) throw new Error("the run goes on after its failure");
      const violations = [3, 5, 12].includes(seed) ? [{ checker: "any", message: "lost" }] : [];
      const data = { ...emptySummary(), seed, events: seed, violations };
      setTimeout(() => this.onmessage({ data }), { 2: 40, 3: 20 }[seed] ?? 0);
    }
    terminate() {}
  };`;

Deno.test("fuzz --fail-fast counts the seeds up to the lowest that fails, also in shards", () =>
  withDirectory(async (cwd) => {
    const preload = join(cwd, "workers.js");
    await Deno.writeTextFile(preload, WORKERS);
    const program = ["run", "-A", ...CACHED_ONLY, "--preload", preload, ownPath("cli/fuzz.ts")];
    const fuzz = async (line, message) => {
      const args = [...program, ...line.split(" "), "--json"];
      const { code, out, err } = await runProgram(Deno.execPath(), args, { cwd });
      assert.match(err, message);
      assert.equal(code, 1);
      const { seeds, events, failures } = JSON.parse(out);
      return { seeds, events, failing: failures.map(({ seed }) => seed) };
    };
    for (const workers of [1, 6]) {
      const summary = await fuzz(`--fail-fast --workers ${workers}`, /seed, after 3 of 1000 seeds/);
      assert.deepEqual(summary, { seeds: 3, events: 1 + 2 + 3, failing: [3] });
    }
    await fuzz("--fail-fast --workers 2 --seeds 20 --shard 1/2", /after 3 of 10 seeds/);
    await fuzz("--fail-fast --workers 2 --seeds 20 --shard 2/2", /after 2 of 10 seeds/);
    const merged = await fuzz("merge out/fuzz", /5 of 20 seeds .* failing seed: shards 1.2, 2.2/);
    assert.deepEqual(merged.failing, [3, 12]);
  }));
