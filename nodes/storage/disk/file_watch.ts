/**
 * Detects that the files of an open database were deleted or replaced. Such a file keeps working
 * for the process that has it open, but all its data is lost when that process ends.
 */
export class FileWatch {
  /**
   * The path whose file was deleted or replaced, as of the last check; null if all files are there.
   */
  gonePath: string | null = null;
  readonly #identities: ReadonlyMap<string, string | undefined>;

  /** The database must be open, so that its write-ahead log exists. */
  constructor(path: string) {
    this.#identities = new Map([path, `${path}-wal`].map((each) => [each, identityOf(each)]));
  }

  check(): void {
    const isOther = ([path, own]: [string, string | undefined]) =>
      own !== undefined && (identityOf(path) ?? own) !== own;
    this.gonePath = [...this.#identities].find(isOther)?.[0] ?? null;
  }
}

/**
 * Returns the file's device and inode, or "missing". Returns undefined after any other error,
 * because a failing disk is noticed by the commits.
 */
function identityOf(path: string): string | undefined {
  try {
    const { dev, ino } = Deno.statSync(path);
    return `${dev}:${ino}`;
  } catch (error) {
    const { NotFound, NotADirectory } = Deno.errors;
    return error instanceof NotFound || error instanceof NotADirectory ? "missing" : undefined;
  }
}
