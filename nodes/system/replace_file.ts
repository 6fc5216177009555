/** Writes a cache file that other processes may be reading or writing. It is not synced to disk. */
import { dirname } from "node:path";
import { reserveScratch, sweepScratch } from "./scratch.ts";

/** Replaces a file's text atomically: readers see the old text or the new, never a part. */
export async function replaceFile(path: string, text: string): Promise<void> {
  await Deno.mkdir(dirname(path), { recursive: true });
  sweepScratch(dirname(path), "draft");
  using draft = reserveScratch(path, "draft");
  await Deno.writeTextFile(draft.path, text, { createNew: true, mode: 0o600 });
  await Deno.rename(draft.path, path);
}
