/** Tests that the script in docs/history.md writes Elle's format for registers. */
import { deepEqual, equal, match } from "node:assert/strict";
import { join } from "node:path";
import { HistoryWriter } from "../../lib/simulation/workload/history_file.ts";
import { withDirectory } from "../support/live_cluster.ts";
import { pageOf } from "../support/markdown.ts";
import { PROJECT } from "../support/sources.ts";

const PAGE = pageOf("docs/history.md", Deno.readTextFileSync(join(PROJECT, "docs/history.md")));
const SCRIPT = PAGE.blocks.find(({ marks }) => marks.includes("file=elle.mjs"))?.code ?? "";

type Operation = ["read" | "write" | "delete", "ok" | "fail" | "info", ...string[]];

async function convert(...operations: Operation[]) {
  const lines: string[] = [];
  const writer = new HistoryWriter((entry) => lines.push(`${JSON.stringify(entry)}\n`));
  operations.forEach(([f, type, ...values], us) => {
    const value = f === "write" ? values[0] ?? null : null;
    const open = writer.invoke(us, { f, key: "k", value, client: 0, context: null });
    writer.complete(us, open, { type, values: type === "ok" ? values : null });
  });
  let result = { code: -1, output: "" };
  await withDirectory(async (cwd) => {
    await Deno.writeTextFile(join(cwd, "elle.mjs"), SCRIPT);
    await Deno.writeTextFile(join(cwd, "history.jsonl"), lines.join(""));
    const args = ["run", "--no-config", "--allow-read", "elle.mjs", "history.jsonl"];
    const { code, stdout, stderr } = await new Deno.Command(Deno.execPath(), { args, cwd })
      .output();
    result = { code, output: await new Blob([stdout, stderr]).text() };
  });
  return result;
}

Deno.test("docs/history.md: each operation becomes a transaction for Elle", async () => {
  const { code, output } = await convert(
    ["read", "ok"],
    ["write", "info", "a"],
    ["read", "ok", "a"],
    ["read", "ok", "never written"],
  );
  deepEqual(output.trimEnd().split("\n"), [
    '{:index 0 :time 0 :process 0 :type :invoke :f :txn :value [[:r "k" nil]]}',
    '{:index 1 :time 0 :process 0 :type :ok :f :txn :value [[:r "k" nil]]}',
    '{:index 2 :time 1000 :process 0 :type :invoke :f :txn :value [[:w "k" 2]]}',
    '{:index 3 :time 1000 :process 0 :type :info :f :txn :value [[:w "k" 2]]}',
    '{:index 4 :time 2000 :process 1 :type :invoke :f :txn :value [[:r "k" nil]]}',
    '{:index 5 :time 2000 :process 1 :type :ok :f :txn :value [[:r "k" 2]]}',
    '{:index 6 :time 3000 :process 1 :type :invoke :f :txn :value [[:r "k" nil]]}',
    '{:index 7 :time 3000 :process 1 :type :ok :f :txn :value [[:r "k" -1]]}',
  ]);
  equal(code, 0);
});

Deno.test("docs/history.md: siblings and deletes are not converted", async () => {
  for (const operation of [["read", "ok", "a", "b"], ["delete", "ok"]] satisfies Operation[]) {
    const { code, output } = await convert(operation);
    match(output, /Cannot convert index \d: a register has no deletes and no siblings/);
    equal(code, 2);
  }
});
