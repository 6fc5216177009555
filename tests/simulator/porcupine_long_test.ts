/** Porcupine judges the histories of the scenario in docs/history.md. It needs Go. */
import { equal, match, ok } from "node:assert/strict";
import { join } from "node:path";
import { DYNAMO } from "../docs/docs_shell.ts";
import { withDirectory } from "../support/live_cluster.ts";
import { pageOf } from "../support/markdown.ts";
import { PROJECT } from "../support/sources.ts";

const PAGE = pageOf("docs/history.md", Deno.readTextFileSync(join(PROJECT, "docs/history.md")));
const SCENARIO = PAGE.blocks.find(({ marks }) => marks.includes("file=registers.json"))?.code ?? "";

function hasGo(): boolean {
  try {
    return new Deno.Command("go", { args: ["version"] }).outputSync().success;
  } catch {
    console.warn("NOT TESTED: Go is missing. Install Go 1.27 or later from https://go.dev/dl/.");
    return false;
  }
}
const ignore = !hasGo();

async function run([program = "", ...args]: readonly string[], cwd = PROJECT) {
  const { code, stdout, stderr } = await new Deno.Command(program, { args, cwd }).output();
  return { code, output: await new Blob([stdout, stderr]).text() };
}

/** One line of a single key's history: process, type, f, value and context. */
type Line = readonly [number, string, string, (string | string[])?, (number | undefined)?];

const write = (value: string, context?: number, end = "ok"): Line[] => [
  [0, "invoke", "write", value, context],
  [0, end, "write", value],
];
const read = (...values: string[]): Line[] => [[1, "invoke", "read"], [1, "ok", "read", values]];
const DELETE: Line[] = [[0, "invoke", "delete"], [0, "ok", "delete"]];

/** Small histories, each with a name and the exit code that the checker must return. */
const SMALL: readonly [string, number, ...Line[][]][] = [
  ["siblings in any order", 0, write("a"), write("b"), read("b", "a")],
  ["a lost sibling", 1, write("a"), write("b"), read("b")],
  ["a sibling twice", 1, write("a"), read("a", "a")],
  ["a read's context", 0, write("a"), read("a"), write("b"), write("c", 3), read("b", "c")],
  ["a write's context", 0, write("a"), write("b"), write("c", 3), read("a", "c")],
  ["a replaced value that stays", 1, write("a"), write("b", 1), read("a", "b")],
  ["a stale read", 1, write("a"), read()],
  ["an unknown write that comes late", 0, write("a", undefined, "info"), read(), read("a")],
  ["an unknown write that goes again", 1, write("a", undefined, "info"), read("a"), read()],
  ["a write that never ends", 0, write("a").slice(0, 1), read("a")],
  ["a failed write that is read", 1, write("a", undefined, "fail"), read("a")],
  ["a delete", 0, write("a"), DELETE, read()],
  ["a deleted value that stays", 1, write("a"), DELETE, read("a")],
  ["no operations", 2],
  ["an unknown context", 2, write("a", 7)],
  ["an end without a beginning", 2, read().slice(1)],
];

Deno.test("Porcupine judges histories", { ignore }, async (t) => {
  await withDirectory(async (directory) => {
    const checker = join(directory, "porcupine.exe");
    const history = join(directory, "history.jsonl");
    const build = ["go", "build", "-buildvcs=false", "-o", checker, "."];
    const built = await run(build, join(PROJECT, "tools/porcupine"));
    equal(built.code, 0, built.output);

    async function judge(n: number) {
      const scenario = JSON.parse(SCENARIO);
      scenario.config.n = n;
      const file = join(directory, "scenario.json");
      await Deno.writeTextFile(file, JSON.stringify(scenario));
      const simulated = await run([...DYNAMO, "simulate", "--replay", file, "--history", history]);
      equal(simulated.code, 0, simulated.output);
      return await run([checker, history]);
    }

    await t.step("N=1 is linearizable, siblings included", async () => {
      const { code, output } = await judge(1);
      equal(output, "keys: 50 linearizable, 0 not, 0 undecided\n");
      equal(code, 0);
      ok(/"value":\["[^"]+","/.test(await Deno.readTextFile(history)), "some read has siblings");
    });

    await t.step("3/1/1 is not", async () => {
      const { code, output } = await judge(3);
      match(output, /^keys: \d+ linearizable, [1-9]\d* not, 0 undecided$/m);
      equal(code, 1);
    });

    await t.step("the model accepts what siblings allow, and nothing else", async () => {
      for (const [name, expected, ...operations] of SMALL) {
        const lines = operations.flat().map(([process, type, f, value, context], index) =>
          JSON.stringify({ index, process, type, f, key: "k", value: value ?? null, context })
        );
        await Deno.writeTextFile(history, lines.join("\n"));
        const { code, output } = await run([checker, history]);
        equal(code, expected, `${name}: ${output}`);
        match(output, expected === 2 ? /^Cannot check the history: / : /^keys: /m, name);
      }
    });
  });
});
