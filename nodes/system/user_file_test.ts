import assert from "node:assert/strict";
import { readChosenFile } from "../../lib/file_text.ts";
import { readUserFile } from "./user_file.ts";

Deno.test("a user's file is read up to its limit, and refused above it", () => {
  const path = Deno.makeTempFileSync();
  try {
    const text = "é".repeat(8 * 2 ** 20);
    Deno.writeTextFileSync(path, text);
    assert.ok(readUserFile(path, "file of credentials") === text);
    Deno.writeTextFileSync(path, "x", { append: true });
    assert.throws(() => readUserFile(path, "file of credentials"), /larger than 16 MiB/);
  } finally {
    Deno.removeSync(path);
  }
});

Deno.test("input without an end is refused", { ignore: Deno.build.os === "windows" }, () => {
  assert.throws(() => readUserFile("/dev/zero", "file of credentials"), /larger than 16 MiB/);
});

Deno.test("a page refuses a large file without loading it", async () => {
  const large = { name: "a.csv", size: 7e8, arrayBuffer: () => assert.fail("it was loaded") };
  assert.deepEqual(await readChosenFile(large, "table"), {
    error: "Cannot read 'a.csv': it is larger than 128 MiB, the limit for a table",
  });
  assert.deepEqual(await readChosenFile(new File(["1"], "a.csv"), "table"), { text: "1" });
});
