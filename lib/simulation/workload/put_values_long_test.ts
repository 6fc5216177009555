import assert from "node:assert/strict";

Deno.test("put values: long ones that are kept and read need no room on the heap", async () => {
  const program = `
    import { PutValues } from ${JSON.stringify(import.meta.resolve("./put_values.ts"))};
    const values = new PutValues(1_000_000);
    const kept = Array.from({ length: 200 }, (_, id) => values.add(id, undefined));
    console.log(kept.every((value, id) => values.writerOf(value) === id) ? "fits" : "wrong");`;
  const args = ["eval", "--v8-flags=--max-old-space-size=64", program];
  const { stdout, stderr } = await new Deno.Command(Deno.execPath(), { args }).output();
  assert.equal(new TextDecoder().decode(stdout), "fits\n", new TextDecoder().decode(stderr));
});
