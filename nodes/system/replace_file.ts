/** Writes a cache file that other processes may be reading or writing. It is not synced to disk. */
import { dirname } from "node:path";

/** Replaces a file's text atomically: readers see the old text or the new, never a part. */
export async function replaceFile(path: string, text: string): Promise<void> {
  await Deno.mkdir(dirname(path), { recursive: true });
  const draft = await Deno.makeTempFile({ dir: dirname(path), prefix: "draft-" });
  await Deno.writeTextFile(draft, text);
  await Deno.rename(draft, path);
}
