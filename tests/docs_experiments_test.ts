import assert from "node:assert/strict";

Deno.test("docs/experiments.md shows the example of an own experiment as it is", async () => {
  const read = (path: string) => Deno.readTextFile(new URL(`../${path}`, import.meta.url));
  const blocks = [...(await read("docs/experiments.md")).matchAll(/```json.*\n([\s\S]*?)```/g)];
  const example = JSON.parse(await read("lib/experiments/data/partition.json"));
  assert.deepEqual(blocks.map(([, text = ""]) => JSON.parse(text)), [example]);
});
