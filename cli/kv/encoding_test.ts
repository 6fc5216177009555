/** Tests how `kv load` decodes a file. */
import { deepEqual, equal, match, throws } from "node:assert/strict";
import { Buffer } from "node:buffer";
import { textOf } from "./encoding.ts";

/** Returns `text` in UTF-16, in both byte orders, with and without a byte order mark. */
function inUtf16(text) {
  return [text, `\ufeff${text}`].flatMap((each) => [
    Buffer.from(each, "utf16le"),
    Buffer.from(each, "utf16le").swap16(),
  ]);
}

function notesOf(bytes) {
  const notes = [];
  textOf(bytes, (note) => notes.push(note));
  return notes;
}

Deno.test("kv load: damaged UTF-16 is named by the line of its first damage", () => {
  for (const bytes of inUtf16("id\n😀\ufffd\n\ud800a\n\ufffd\n\udc00")) {
    throws(() => notesOf(bytes), /line 3 has damaged UTF-16/);
  }
  for (const bytes of inUtf16("id\n\ufffd\nab")) {
    equal(textOf(bytes, () => {}), "id\n\ufffd\nab");
    throws(() => notesOf(bytes.subarray(0, -1)), /line 3 has damaged UTF-16/);
  }
});

Deno.test("kv load: lines of UTF-8 at the end of a file in UTF-16 get a warning", () => {
  for (const bytes of inUtf16("id\n上\n")) {
    deepEqual(notesOf(bytes), []);
    for (const appended of ["2\n3\n", "22\r\n", "2\r"]) {
      const notes = notesOf(Buffer.concat([bytes, Buffer.from(appended)]));
      match(
        notes.join(),
        /^warning: .* UTF-16, but .* line 3.* garbled key.* append them again.* load/,
      );
    }
    const notes = [];
    const odd = Buffer.concat([bytes, Buffer.from("22\n")]);
    throws(() => textOf(odd, (note) => notes.push(note)), /damaged/);
    match(notes.join(), /appended/);
  }
  for (const bytes of inUtf16("id\na")) deepEqual(notesOf(bytes), []);
});
