/** For tests: copies a database's files, restores them, and writes documents of earlier versions. */
import { KvDocuments } from "../deno_kv/kv_documents.ts";
import { KvTable } from "../deno_kv/kv_table.ts";
import { KvWriter } from "../deno_kv/kv_writer.ts";
import { type Address, metaAddress } from "../format/record_address.ts";
import { changesIn } from "../log/record_pages.ts";
import { FailingDisk } from "./failing_disk.ts";

const SUFFIXES = ["", "-wal", "-shm"];

/** Returns the content of the database's files, without the lock file. */
export async function copyOf(location: string): Promise<ReadonlyMap<string, Uint8Array>> {
  const files = new Map<string, Uint8Array>();
  for (const suffix of SUFFIXES) {
    const bytes = await Deno.readFile(location + suffix).catch(() => null);
    if (bytes !== null) files.set(suffix, bytes);
  }
  return files;
}

export async function restore(
  location: string,
  files: ReadonlyMap<string, Uint8Array>,
): Promise<void> {
  for (const suffix of SUFFIXES) {
    const bytes = files.get(suffix);
    if (bytes !== undefined) await Deno.writeFile(location + suffix, bytes);
    else await Deno.remove(location + suffix).catch(() => {});
  }
}

/** Writes documents into a closed database, as an earlier version would have written them. */
export async function writeDocuments(
  location: string,
  documents: Record<string, unknown>,
): Promise<void> {
  const kv = await Deno.openKv(location);
  const { table } = await KvTable.open(kv, 0);
  const writer = new KvWriter(table, (error) => {
    throw error;
  });
  const all = new KvDocuments(table, writer);
  for (const [name, json] of Object.entries(documents)) {
    await all.write(metaAddress(name), name, JSON.stringify(json));
  }
  await writer.close();
  kv.close();
}

/** Calls `use` with the path of a store in a new directory, and removes the directory afterwards. */
export async function withFile(use: (location: string) => Promise<void>): Promise<void> {
  const directory = await Deno.makeTempDir();
  try {
    await use(`${directory}/node.sqlite3`);
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
}

/** Returns a copy of the frame with one bit flipped. */
export function flipped(value: Uint8Array): Uint8Array {
  const last = value.length - 1;
  return value.with(last, (value[last] as number) ^ 1);
}

/** Changes one bit of the record's latest frame on the disk. */
export async function damageRecord(kv: Deno.Kv, address: Address): Promise<void> {
  for await (
    const { key, value: page } of kv.list<Uint8Array>({ prefix: ["p"] }, { reverse: true })
  ) {
    const frame = changesIn(page).findLast(([changed]) => changed === address)?.[1];
    if (!(frame instanceof Uint8Array)) continue;
    // `frame` is a view into the page, so this changes the page.
    frame.set(flipped(frame));
    await kv.set(key, page);
    return;
  }
  throw new Error("Cannot damage the record: it is not on the disk");
}

/** Calls `use` with the database of a store that is closed. */
export async function inDatabase(
  path: string,
  use: (kv: Deno.Kv) => Promise<unknown>,
): Promise<void> {
  const kv = await Deno.openKv(path);
  try {
    await use(kv);
  } finally {
    kv.close();
  }
}

/** Registers tests that each get the path for a new store's file. */
export const onFile = {
  test: (name: string, use: (path: string) => Promise<void>) =>
    Deno.test(name, () => withFile(use)),
};

/**
 * Registers tests that each get a new database, on a disk that works until the test makes it fail.
 */
export const onKv = {
  test: (name: string, use: (kv: Deno.Kv, disk: FailingDisk) => Promise<void>) =>
    onFile.test(name, async (path) => {
      const disk = new FailingDisk();
      const kv = await disk.openKv(path);
      await use(kv, disk).finally(() => kv.close());
    }),
};
