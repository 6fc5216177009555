/**
 * Tests the migration of a store file of format 1, with the process killed at each of its steps.
 */
import assert from "node:assert/strict";
import { dirname, join } from "node:path";
import { PROJECT } from "../support/sources.ts";
import { assertOpensWhole, rowsOf, withLoneStore } from "./released_data.ts";

const KILLED = join(PROJECT, "nodes", "storage", "migration", "testing", "killed_migration.ts");

Deno.test("migration: it survives a kill at each of its steps, and keeps the old file", async () => {
  let rows: unknown[] = [];
  await withLoneStore((location) => Promise.resolve(void (rows = rowsOf(location))));
  let kills = 0;
  for (let isKilled = true; isKilled; kills++) {
    await withLoneStore(async (location, written) => {
      const args = ["run", "-A", KILLED, location, `${kills + 1}`];
      const child = await new Deno.Command(Deno.execPath(), { args, cwd: PROJECT }).output();
      assert.equal(new TextDecoder().decode(child.stderr), "");
      isKilled = !child.success;
      await assertOpensWhole(location, written);
      assert.deepEqual(rowsOf(`${location}.format-1`), rows);
      const names = [...Deno.readDirSync(dirname(location))].map(({ name }) => name);
      assert.deepEqual(names.filter((name) => /migrating|format-1\./.test(name)), []);
    });
  }
  assert.ok(kills > 15, `${kills} kills`);
});
