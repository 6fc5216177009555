/** Writes a cache that other processes may read or write at the same time. It is not synced to disk. */
import { dirname } from "node:path";

/** Readers see the old text or the new one, never a part. */
export async function replaceFile(path: string, text: string): Promise<void> {
  await Deno.mkdir(dirname(path), { recursive: true });
  const draft = await Deno.makeTempFile({ dir: dirname(path), prefix: "draft-" });
  await Deno.writeTextFile(draft, text);
  await Deno.rename(draft, path);
}
