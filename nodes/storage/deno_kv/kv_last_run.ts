/**
 * The row in which a store records when its node last ran.
 *
 * The row is written outside the table's commits, so it does not raise the disk's count of writes.
 * Otherwise peers would conclude that yesterday's copy of an idle disk lacks data.
 */
import * as g from "../../codec/guards.ts";
import { metaAddress } from "../format/record_address.ts";
import { inlineFrame } from "../format/record_frame.ts";
import type { LastRun } from "../storage.ts";
import type { KvDocuments } from "./kv_documents.ts";

const NAME = "last-run";
const ADDRESS = metaAddress(NAME);

const LAST_RUN = g.object<LastRun>({
  atMs: g.TIME_MS,
  timeline: g.COUNT,
  restored: g.nullable(g.TEXT),
  reusedAtMs: g.optional(g.TIME_MS),
});

/**
 * Returns the node's last run, or null if the row is absent or damaged: a node can do without it.
 */
export async function readLastRun(documents: KvDocuments): Promise<LastRun | null> {
  const found: unknown = await documents.read(ADDRESS)
    .then((document) => document && JSON.parse(document.json)).catch(() => null);
  return g.fits(LAST_RUN, found) ? found : null;
}

/**
 * Saves the node's last run. Never uses the reserve of a full disk, and resolves even if the write
 * fails.
 */
export async function writeLastRun({ writer }: KvDocuments, run: LastRun): Promise<void> {
  const frame = inlineFrame(ADDRESS, NAME, JSON.stringify(run));
  if (frame === null) return;
  await writer.submit(ADDRESS, {
    bytes: frame.length,
    mutations: 1,
    isOrdinary: true,
    stage: (batch) => batch.uncounted = [ADDRESS, frame],
  }).catch(() => {});
}

export async function forgetLastRun(documents: KvDocuments): Promise<void> {
  if (await documents.table.get(ADDRESS) !== null) await documents.delete(ADDRESS);
}
