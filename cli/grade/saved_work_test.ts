import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { join } from "node:path";
import { withDirectory } from "../../tests/support/live_cluster.ts";
import { readSavedWork } from "./saved_work.ts";

Deno.test("saved work: a CSV file of answers opens, also after a spreadsheet has saved it", () =>
  withDirectory(async (dir) => {
    const saved =
      'lesson,answer,right,at,hints\r\nring,"n1, n2",true,2026-01-01T00:00:00.000Z,0\r\n';
    const forms = [
      Buffer.from(saved),
      Buffer.from(`\uFEFF${saved}`, "utf16le"),
      Buffer.from("My answers\n\nAnswer;Lesson\nn1,\u00a0n2;ring\n(text);\n;Total\n"),
    ];
    for (const bytes of forms) {
      await Deno.writeFile(join(dir, "answers.csv"), bytes);
      const { answers } = readSavedWork(join(dir, "answers.csv"));
      assert.deepEqual(answers.map(({ lesson, answer }) => [lesson, answer]), [["ring", "n1, n2"]]);
    }
  }));
