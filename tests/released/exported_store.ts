/** Runs `admin export --store` in the test's process. */
import { deepEqual, ok } from "node:assert/strict";
import { createHash } from "node:crypto";
import { dirname, join } from "node:path";
import type { Release } from "./released.ts";
import { withReleasedData } from "./released_data.ts";
import { withDirectory } from "../support/live_cluster.ts";
import { exportStore } from "../../cli/admin/backup/export_store.ts";
import { ExportReader } from "../../cli/admin/backup/file_format.ts";
import { replacing } from "../../cli/admin/backup/members_under_test.ts";

function filesIn(directory: string): string[] {
  return [...Deno.readDirSync(directory)].filter(({ isFile }) => isFile).map(({ name }) =>
    `${name} ${createHash("sha256").update(Deno.readFileSync(join(directory, name))).digest("hex")}`
  ).sort();
}

/** Exports the store, and checks that its directory is unchanged and that no copy is left. */
export async function exported(path: string, partial = false) {
  const values = new Map<string, (string | null)[]>();
  const reader = new ExportReader("the export");
  let stderr = "";
  await withDirectory(async (directory) => {
    const { makeTempDir } = Deno;
    using _temporary = replacing(Deno, "makeTempDir", () => makeTempDir({ dir: directory }));
    using _signals = replacing(Deno, "addSignalListener", () => {});
    using _stdout = replacing(Deno.stdout, "writeSync", ({ length }) => length);
    using _stderr = replacing(Deno.stderr, "writeSync", (bytes) => {
      stderr += new TextDecoder().decode(bytes);
      return bytes.length;
    });
    const [out, before] = [join(directory, "out"), filesIn(dirname(path))];
    await exportStore(path, { out, partial }).finally(() => {
      deepEqual(filesIn(dirname(path)), before);
      ok([...Deno.readDirSync(directory)].every(({ name }) => name === "out"));
    });
    for await (const lines of reader.records((await Deno.open(out)).readable)) {
      for (const { record } of lines) {
        values.set(
          record.key,
          record.siblings.map(({ value }) => value),
        );
      }
    }
  });
  return { values, head: reader.head, end: reader.end, stderr };
}

export function testReleasedStore(commit: Release): void {
  Deno.test(`export --store: a file of release ${commit} gives all its keys`, () =>
    withReleasedData(commit, "lone", async (directory, written) => {
      const { values, head } = await exported(join(directory, "node.sqlite3"));
      const expected = Object.entries(written)
        .map(([key, { values }]) => [key, values.length === 0 ? [null] : values] as const);
      deepEqual([values, head?.mode], [new Map(expected), "dvv"]);
    }));
}
