import { deepEqual, equal, match } from "node:assert/strict";
import { positionOf } from "../../lib/dynamo/ring/position.ts";
import { objectAddress } from "../storage/format/record_address.ts";
import { damageRecord, inDatabase, onFile } from "../storage/testing/kv_files_under_test.ts";
import { recordFor } from "../storage/testing/storage_under_test.ts";
import { openNodeStore } from "./node_store.ts";

const log = { debug() {}, info() {}, warn() {}, error() {} };
const OPTIONS = { keysMax: 10, id: "n1", log, whyNoRefill: () => Promise.resolve(null) };

async function warningsAtStart(kv: string, outdated?: string, isUnused = false): Promise<string[]> {
  const { store, warnings } = await openNodeStore({ ...OPTIONS, kv, outdated, isUnused });
  await store.close();
  return warnings(true).map(({ text }) => text);
}

onFile.test("each start warns of an outdated file for as long as it exists", async (kv) => {
  deepEqual(await warningsAtStart(kv), []);
  const warnings = [...await warningsAtStart(kv, "it is old"), ...await warningsAtStart(kv)];
  equal(warnings.length, 2);
  for (const warning of warnings) {
    match(warning, /outdated-.* may hold the only copy of some writes$/);
  }
  Deno.removeSync(/set aside as (.+Z)\./.exec(warnings[1] ?? "")?.[1] as string);
  deepEqual(await warningsAtStart(kv), []);
});

onFile.test("a file without records is not said to hold the only copy of anything", async (kv) => {
  await warningsAtStart(kv);
  match(String(await warningsAtStart(kv, "it is claimed", true)), /unused-.*: it is claimed$/);
  deepEqual(await warningsAtStart(kv), []);
});

onFile.test("the warning of a damaged record ends with its repair", async (kv) => {
  const open = () => openNodeStore({ ...OPTIONS, kv, outdated: undefined });
  const position = positionOf("k");
  const first = await open();
  await first.store.store(recordFor("k", "v"), position);
  await first.store.close();
  await inDatabase(kv, (database) => damageRecord(database, objectAddress("k", position)));
  const { store, warnings } = await open();
  try {
    await store.load("k", position).catch(() => {});
    match(warnings(true)[0].text, /^a record cannot be read/);
    await store.store(recordFor("k", "repaired"), position);
    deepEqual(warnings(true), []);
  } finally {
    await store.close();
  }
});
