/** Tests what an import counts and writes, in each version mode. */
import { deepEqual, equal } from "node:assert/strict";
import {
  contextOf,
  EMPTY_CONTEXT,
  type Siblings,
  valuesOf,
  VERSION_MODES,
  versioning,
  type VersionMode,
} from "../../../lib/dynamo/versions/versions.ts";
import { validateKeyVersions, withDigests } from "../../../nodes/backup/messages.ts";
import { Importer, type ImportOptions } from "./importer.ts";

const OVERWRITE = { overwrite: true };
/** The nodes' clocks are far ahead of the importing machine's clock. */
let nowUs = 4e15;

/**
 * Returns a function that applies a client's write through `actor`. The client has read the
 * siblings unless `isBlind` is set.
 */
function writerFor(mode: VersionMode) {
  return (siblings: Siblings, text: string | null, actor = "a", isBlind = false): Siblings =>
    versioning(mode).write(siblings, {
      actor,
      context: isBlind ? EMPTY_CONTEXT : contextOf(siblings),
      value: text === null ? null : btoa(text),
      contentType: `text/${text}`,
      nowUs: ++nowUs,
    }).siblings;
}

/**
 * Imports one key into owners that hold these copies. Returns how the key was counted, and the
 * owners' copies afterwards.
 */
async function imported(
  mode: VersionMode,
  file: Siblings,
  before: readonly Siblings[],
  options: ImportOptions = {},
) {
  let copies = before;
  const importer = new Importer(
    {
      read: () => Promise.resolve([{ ofOwners: before.map(withDigests), ofStandIns: [] }]),
      write(records) {
        for (const record of records) {
          equal(validateKeyVersions(JSON.parse(JSON.stringify(record))), null);
          copies = copies.map((copy) => versioning(mode).merge(copy, record.siblings));
        }
        return Promise.resolve();
      },
    },
    mode,
    options,
  );
  await importer.take([{ key: "k", siblings: file }]);
  const counted = Object.entries(importer.counts).filter(([, count]) => count > 0);
  return { count: counted.map(([name]) => name).join(), copies, importer };
}

const gets = (copies: readonly Siblings[]) =>
  copies.map((copy) => valuesOf(copy).map(({ value, contentType }) => [value, contentType]));

for (const mode of VERSION_MODES) {
  const write = writerFor(mode);
  const old = write([], "old");
  const file = write(write(old, "one"), "two", "b", true);
  const deleted = write(file, null);
  const changed = write(file, "new");

  Deno.test(`importer: under ${mode}, a key counts by what the file changes`, async () => {
    const cases: [string, Siblings, Siblings[], string][] = [
      ["absent", file, [[], []], "added"],
      ["older", file, [old, old], "added"],
      ["the same", file, [file, file], "unchanged"],
      ["the same on one owner", file, [[], file], "unchanged"],
      ["deleted on one owner", file, [file, deleted], "superseded"],
      ["changed", file, [changed, changed], "superseded"],
      ["put again", old, [write(old, "old")], "unchanged"],
      [
        "beside another",
        old,
        [write(old, "x", "b", true)],
        mode === "lww" ? "superseded" : "unchanged",
      ],
      ["deleted in the file", deleted, [file], "added"],
      ["deleted in both", deleted, [write(changed, null)], "unchanged"],
      ["created again", deleted, [write(deleted, "again")], "superseded"],
    ];
    for (const [name, siblings, copies, count] of cases) {
      equal((await imported(mode, siblings, copies)).count, count, name);
    }
  });

  Deno.test(`importer: under ${mode}, an overwrite brings all values back on each owner`, async () => {
    // This key has had more writers than a vector clock has room for.
    const busy = Array.from({ length: 12 }).reduce<Siblings>(
      (all, _, i) => write(all, "x", `n${i}`),
      file,
    );
    const before = [deleted, write(changed, "other", "c", true), busy, file, []];
    const first = await imported(mode, file, before, OVERWRITE);
    deepEqual(
      [first.count, gets(first.copies)],
      ["added,overwritten", gets(before.map(() => file))],
    );
    for (const options of [OVERWRITE, {}]) {
      const again = await imported(mode, file, first.copies, options);
      deepEqual([again.count, again.copies], ["unchanged", first.copies]);
    }
    const { copies: [restored = []] } = await imported(mode, file, [deleted], OVERWRITE);
    const later = write(restored, "later");
    deepEqual(gets([versioning(mode).merge(restored, later)]), [[[btoa("later"), "text/later"]]]);
  });

  Deno.test(`importer: under ${mode}, a second run ends an overwrite that reached one owner`, async () => {
    const { copies: [restored = []] } = await imported(mode, file, [deleted], OVERWRITE);
    const { count, copies } = await imported(mode, file, [restored, deleted], OVERWRITE);
    deepEqual([count, gets(copies)], ["unchanged", gets([file, file])]);
  });

  Deno.test(`importer: under ${mode}, an overwrite keeps a key that was created again`, async () => {
    const again = write(deleted, "again");
    const { count, copies, importer } = await imported(mode, deleted, [again], OVERWRITE);
    deepEqual(
      [count, copies, importer.recreated, importer.example],
      ["superseded", [again], 1, null],
    );
  });

  Deno.test(`importer: under ${mode}, a dry run counts and writes nothing`, async () => {
    for (const overwrite of [false, true]) {
      const { count, copies } = await imported(mode, file, [[]], { overwrite, dryRun: true });
      deepEqual([count, copies], ["added", [[]]]);
    }
  });
}
