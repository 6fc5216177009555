/**
 * Whether the paths of an open database still lead to it. A file that is deleted or replaced goes on
 * working for the process that has it open, and all its data ends with that process.
 */
export class FileWatch {
  /** The path that leads to no file or to another one, as of the last look; null if there is none. */
  gone: string | null = null;
  readonly #identities: ReadonlyMap<string, string | undefined>;

  /** The database must be open and written to, so that it has its write-ahead log. */
  constructor(path: string) {
    this.#identities = new Map(
      [path, `${targetOf(path)}-wal`].map((each) => [each, identityOf(each)]),
    );
  }

  look(): void {
    const isOther = ([path, own]: [string, string | undefined]) =>
      own !== undefined && (identityOf(path) ?? own) !== own;
    this.gone = [...this.#identities].find(isOther)?.[0] ?? null;
  }
}

/** Undefined if the system cannot tell at present. A disk that fails shows in the commits. */
function identityOf(path: string): string | undefined {
  try {
    const { dev, ino } = Deno.statSync(path);
    return `${dev}:${ino}`;
  } catch (error) {
    const { NotFound, NotADirectory } = Deno.errors;
    return error instanceof NotFound || error instanceof NotADirectory ? "missing" : undefined;
  }
}

/** SQLite keeps its log beside the file that a link leads to. */
function targetOf(path: string): string {
  try {
    return Deno.lstatSync(path).isSymlink ? Deno.realPathSync(path) : path;
  } catch {
    return path;
  }
}
