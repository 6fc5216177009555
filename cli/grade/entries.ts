/** Presents folders and zip files as one kind of tree. Nothing is unpacked until it is read. */
import { basename, dirname, join, resolve, sep } from "node:path";
import * as zip from "@zip.js/zip.js/lib/zip-core-custom.js";

export interface Entry {
  readonly name: string;
  /** The path by which the teacher can find the entry, such as `class/ada/lab.zip/quorum.ts`. */
  readonly path: string;
  readonly isOnDisk: boolean;
  readonly timeMs: number;
  readonly size: number;
  /** Lists a folder's entries. Absent if this entry is not a folder. */
  readonly list?: () => Promise<Entry[]>;
  read(): Promise<Uint8Array>;
}

interface Member {
  /**
   * The parts of a zip member's path below the current folder. For a folder, the last part is
   * empty.
   */
  readonly names: readonly string[];
  readonly packed: zip.Entry;
}

/**
 * Matches the names to ignore: hidden files, and files that operating systems and tools add to a
 * folder.
 */
const IGNORED_NAME =
  /^(\.(?!\.)|(__MACOSX|node_modules|Thumbs\.db|desktop\.ini|deno\.(jsonc?|lock))$)/i;
/** Matches the first part of a path that is absolute, or that climbs out with `..`. */
const OUTSIDE = /^(|\.\.|[a-z]:)$/i;
const ZIP_MIB_MAX = { onDisk: 1_024, packed: 128 };
const ZIP_MEMBERS_MAX = 10_000;
const ZIP_OPTIONS = { checkCrc32: true, filenameValidation: "tolerant" } as const;

// Chunks are small to limit zip bombs: the library stops a member that outgrows its declared size,
// but only after a whole chunk.
zip.configure({ useWebWorkers: false, chunkSize: 4_096 });

export const isZip = ({ name, list }: Entry) => list === undefined && /\.zip$/i.test(name);
export const holdsFiles = (entry: Entry) => entry.list !== undefined || isZip(entry);

const isWithin = (path: string, folder: string) => (path + sep).startsWith(join(folder, sep));

function unreadable(name: string, path: string, reason: string): Entry {
  const read = () => Promise.reject(new Error(reason));
  return { name, path, isOnDisk: false, timeMs: 0, size: 0, read };
}

export async function bytesOf(entry: Entry, mibMax: number): Promise<Uint8Array> {
  if (entry.size > mibMax * 2 ** 20) throw new Error(`It must be a file of at most ${mibMax} MiB`);
  return await entry.read();
}

/**
 * Returns the entry for a file or folder on disk. `depth` is 0 for the class's directory. `skipped`
 * has the absolute paths of the teacher's own files, which are left out.
 */
export async function onDisk(path: string, skipped: readonly string[], depth = 0): Promise<Entry> {
  const name = basename(path).normalize();
  try {
    const { isFile, isDirectory, size, mtime } = await Deno.stat(path);
    if (depth > 0 && (await Deno.lstat(path)).isSymlink) {
      const target = await Deno.realPath(path);
      const folder = await Deno.realPath(dirname(path));
      // A link at the top level is the teacher's, and may lead anywhere but to a folder that
      // contains it. A student's link must lead to a file in or below the link's folder, or it
      // could lead to another student's work.
      const isFine = depth === 1 ? !isWithin(folder, target) : isFile && isWithin(target, folder);
      if (!isFine) throw new Error("It is a link, and not to a file in its own folder");
    }
    const read = () => Deno.readFile(path);
    const entry = { name, path, isOnDisk: true, timeMs: mtime?.getTime() ?? 0, size, read };
    if (isFile) return entry;
    if (!isDirectory) throw new Error("It is no file and no folder");
    const list = async () => {
      const paths = (await Array.fromAsync(Deno.readDir(path)))
        .filter((each) => !IGNORED_NAME.test(each.name)).map((each) => join(path, each.name))
        .filter((each) => !skipped.includes(resolve(each))).sort();
      return await Promise.all(paths.map((each) => onDisk(each, skipped, depth + 1)));
    };
    return { ...entry, list };
  } catch (error) {
    const reason = name.includes("\uFFFD") ? "Its name must be UTF-8" : (error as Error).message;
    return unreadable(name, path, reason);
  }
}

/**
 * Returns the entries of a folder or a zip file. Throws an error that says why it cannot be opened.
 */
export async function entriesIn(entry: Entry): Promise<Entry[]> {
  if (entry.list !== undefined) return await entry.list();
  const bytes = await bytesOf(entry, ZIP_MIB_MAX[entry.isOnDisk ? "onDisk" : "packed"]);
  const reader = new zip.ZipReader(new zip.Uint8ArrayReader(bytes), ZIP_OPTIONS);
  const members: Member[] = [];
  for await (const packed of reader.getEntriesGenerator()) {
    const names = packed.filename.normalize().split(/[\\/]+/).filter((name) => name !== ".");
    if (names.some((name) => IGNORED_NAME.test(name))) continue;
    members.push({ names, packed });
    if (members.length > ZIP_MEMBERS_MAX) {
      throw new Error(`A zip file must hold at most ${ZIP_MEMBERS_MAX} files`);
    }
  }
  return packedIn(entry.path, members);
}

function packedIn(folder: string, members: readonly Member[]): Entry[] {
  const entries: Entry[] = [];
  const folders = new Map<string, Member[]>();
  for (const { names: [name = "", ...names], packed } of members) {
    const memberPath = [name, ...names].join("/");
    const path = folder + sep + memberPath;
    if (memberPath === "") continue;
    if (OUTSIDE.test(name)) {
      entries.push(unreadable(memberPath, path, "Its name leaves its folder"));
    } else if (names.length > 0) folders.getOrInsert(name, []).push({ names, packed });
    else if (packed.symlink) entries.push(unreadable(name, path, "It is a link in a zip file"));
    else if (!packed.directory) {
      const read = async () => new Uint8Array(await packed.arrayBuffer());
      const timeMs = packed.lastModDate.getTime();
      const size = packed.uncompressedSize;
      entries.push({ name, path, isOnDisk: false, timeMs, size, read });
    }
  }
  for (const [name, inner] of folders) {
    const path = folder + sep + name;
    const list = () => Promise.resolve(packedIn(path, inner));
    entries.push({ ...unreadable(name, path, "It is a folder"), list });
  }
  // The list is reversed before the stable sort, so that of two zip members with one name, the
  // later comes first and is graded.
  return entries.reverse().sort((a, b) => a.name.localeCompare(b.name, "en"));
}
