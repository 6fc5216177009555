import assert from "node:assert/strict";
import { join } from "node:path";
import { customExperiment } from "../../lib/experiments/questions/custom_experiment.ts";
import { definitionWarnings } from "../../lib/experiments/questions/definition.ts";
import { withDirectory } from "../../tests/support/live_cluster.ts";
import { sourceOf } from "./own_file.ts";

Deno.test("a question carries the warnings of its files, and its report has each once", async () => {
  await withDirectory(async (dir) => {
    const write = (name, text) => Deno.writeTextFileSync(join(dir, name), text);
    write("trace.csv", "time;key;op\n0;a;put\n1.200;a;get");
    write("curve.csv", "time;load\n0;950\n1;1.200");
    for (
      const workload of [{ trace: "trace.csv" }, { rate: 10, curveMs: 1_000, curve: "curve.csv" }]
    ) {
      write("own.json", JSON.stringify({ question: "Why?", workload }));
      const carried = JSON.parse((await sourceOf(join(dir, "own.json"), {})).definition);
      assert.match(definitionWarnings(carried)[0], /^\w+\.csv: '1.200' in line 3 is read as/);
      assert.equal(customExperiment(carried).reading.match(/'1.200'/g).length, 1);
    }
  });
});

Deno.test("a file is told by its content, whatever its name ends with", async () => {
  const path = await Deno.makeTempFile({ suffix: ".txt" });
  using file = new DisposableStack();
  file.defer(() => Deno.removeSync(path));
  await Deno.writeTextFile(path, '{ "nodes": 7 }');
  assert.equal(JSON.parse((await sourceOf(path, {})).definition).nodes, 7);
  await Deno.writeTextFile(path, "recordcount=7");
  await assert.rejects(sourceOf(path, {}), /it is a YCSB workload/);
});
