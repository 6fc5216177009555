import { deepEqual, equal, rejects } from "node:assert/strict";
import { createHash } from "node:crypto";
import type { KeyVersions } from "../../../nodes/backup/messages.ts";
import { RECORD_BYTES_MAX } from "../../../nodes/storage/storage.ts";
import { ExportReader, ExportText } from "./file_format.ts";

const RECORDS = ["\uFEFFä", "two\nlines\u0085\u2028"].map((key): KeyVersions => ({
  key,
  siblings: [{ value: "YQ==", contentType: "text/plain", dot: ["a", 1], clock: [], stampUs: 1 }],
}));

function fileOf(records: readonly KeyVersions[]): string {
  const text = new ExportText();
  const settings = { mode: "dvv", siblingsMax: 100, siblingBytesMax: 100 } as const;
  return text.head({ cluster: "c", startedAt: "", ...settings }) + text.records(records) +
    text.end();
}

const FILE = fileOf(RECORDS);

async function read(file: string | Uint8Array, chunkBytes = 7): Promise<KeyVersions[]> {
  const bytes = typeof file === "string" ? new TextEncoder().encode(file) : file;
  async function* chunks() {
    for (let at = 0; at < bytes.length; at += chunkBytes) yield bytes.subarray(at, at + chunkBytes);
  }
  const groups = await Array.fromAsync(new ExportReader("f").records(chunks()));
  return groups.flat().map(({ record }) => record);
}

Deno.test("export file: it is read back, also as an editor on Windows saves it", async () => {
  const forms = [FILE, FILE.trimEnd(), `\uFEFF${FILE.replaceAll("\n", "\r\n")}\r\n`];
  for (const form of forms) {
    for (const chunkBytes of [1, 1_000]) deepEqual(await read(form, chunkBytes), RECORDS);
  }
  deepEqual(await read(fileOf([])), []);
  equal(FILE.split(/[\n\u0085\u2028]/).length, FILE.split("\n").length);
  await rejects(read(FILE + "\n".repeat(200_000), 65_536), /too many lines in a row are empty/);
});

Deno.test("export file: the export's own messages may follow it, and nothing else", async () => {
  const messages =
    'warning: n3 is down\nExported 2 keys to /dev/stdout.\n{"keys":2,"unreachable":[]}';
  deepEqual(await read(FILE + messages), RECORDS);
  await rejects(
    read(`${FILE}${messages}\n${FILE}`),
    /line 8: it follows the line with the checksum/,
  );
});

Deno.test("export file: the checksum is that of all lines before the last", () => {
  const at = FILE.indexOf('{"end"');
  const sha256 = createHash("sha256").update(FILE.slice(0, at)).digest("hex");
  equal(JSON.parse(FILE.slice(at)).sha256, sha256);
});

Deno.test("export file: it is refused wherever it is cut, and whichever byte is changed", async () => {
  const bytes = new TextEncoder().encode(FILE.trimEnd());
  for (let at = 0; at < bytes.length; at++) {
    await rejects(read(bytes.subarray(0, at), 1_000), { kind: "refused" }, `cut at ${at}`);
    const changed = bytes.with(at, bytes[at] as number ^ 1);
    await rejects(read(changed, 1_000), { kind: "refused" }, `changed at ${at}`);
  }
});

Deno.test("export file: a refusal names the cause", async () => {
  const cases: [string | Uint8Array, RegExp][] = [
    ["", /f is empty/],
    ["key,value\n", /not an export/],
    [new Uint8Array([0x1f, 0x8b, 8]), /compressed/],
    [new Uint8Array([0xff, 0xfe, 0x7b, 0]), /UTF-16/],
    [new Uint8Array([0xfe, 0xff, 0, 0x7b]), /UTF-16/],
    ["SQLite format 3\0", /a node's store: .* --store/],
    ["key,value", /not an export/],
    [new Uint8Array([...Array(7).fill(0x61), 0x1f, 0x8b]), /not an export/],
    [FILE.replace('"dvv"', "1"), /line 1: 'mode' is missing or wrong/],
    [FILE.replace('"version":1', '"version":2'), /format version 2/],
    [FILE.slice(0, FILE.indexOf("two")), /cut: it ends after 1 key/],
    [FILE.split("\n").toSpliced(1, 1).join("\n"), /it has 1 key, and its last line says 2/],
    [FILE.replace("YQ==", "Yg=="), /checksum/],
    [FILE + FILE, /line 5: it follows the line with the checksum/],
    [fileOf([{ key: "k", siblings: [] }]), /line 2: a record must have at least one version/],
    [fileOf(RECORDS.map((each) => ({ ...each, key: "" }))), /line 2: key must have 1 to/],
  ];
  for (const [file, cause] of cases) await rejects(read(file), cause);
  // One matching byte of the two-byte signature of gzip or UTF-16 must not be taken for that
  // format.
  for (const half of [[0x1f, 1], [1, 0x8b], [0xff, 1], [1, 0xfe], [0xfe, 1], [1, 0xff]]) {
    await rejects(read(new Uint8Array(half)), /not an export/);
  }
});

Deno.test("export file: a line is refused once it is longer than any record", async () => {
  const file = FILE.slice(0, FILE.indexOf("\n") + 1) + "a".repeat(RECORD_BYTES_MAX + 1);
  await rejects(read(file, file.length), /a line that is too long/);
  await rejects(read(file.slice(0, -1), file.length), /is cut/);
});
