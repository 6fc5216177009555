import assert from "node:assert/strict";
import { join } from "node:path";
import { curveText } from "./curve_file.ts";

Deno.test("a curve's file may have any name but that of a curve", async () => {
  const dir = await Deno.makeTempDir();
  try {
    for (const name of ["results.jtl", "traffic", "2026-03-01", "load.csv.1", "day"]) {
      await Deno.writeTextFile(join(dir, name), "time,load\n0,10\n60,80\n");
      assert.equal(await curveText(name, {}, dir), name === "day" ? "day" : "0:10,60:80");
    }
    for (const text of ["", "dya", "1,".repeat(3_000)]) {
      assert.equal(await curveText(text, {}, dir), text);
    }
  } finally {
    await Deno.remove(dir, { recursive: true });
  }
});
