import { deepEqual, equal, rejects } from "node:assert/strict";
import { openStorage } from "./open_storage.ts";
import { previewStore } from "./store_preview.ts";
import { onFile } from "./testing/kv_files_under_test.ts";

const REMOTE = "https://kv.example.com";

onFile.test("preview: a file and a remote store give their documents, and count no start", async (location) => {
  equal(await previewStore(location, ["small"]), null);
  const documents = new Map([["small", "a"], ["chunked", "b".repeat(200_000)]]);
  const store = await openStorage({ location });
  for (const [name, json] of documents) await store.writeMeta(name, json);
  await store.close();
  const names = [...documents.keys(), "absent"];
  const expected = {
    dataId: store.dataId,
    documents: new Map([...documents, ["absent", undefined]]),
  };
  deepEqual(await previewStore(location, names), expected);
  deepEqual(await previewStore(REMOTE, names, () => Deno.openKv(location)), expected);
  const again = await openStorage({ location });
  await again.close();
  equal(again.incarnation, store.incarnation + 1);
});

Deno.test("preview: a remote store that fails is not taken for an empty one", async () => {
  equal(await previewStore(REMOTE, [], () => Deno.openKv(":memory:")), null);
  const failing = () => Promise.reject(new Error("refused"));
  await rejects(previewStore(REMOTE, [], failing), { code: "cannot-open" });
});
