/**
 * Copies, moves and empties a node's data directory, to imitate faults of its disk. The node must
 * not be running meanwhile.
 */
import { cp, mkdir, readdir, rename, rm } from "node:fs/promises";
import { join } from "node:path";

/** A copy of a node's data directory, stored beside the original. */
export class DiskCopy {
  private readonly copy: string;

  /** `name` distinguishes several copies of one directory. */
  constructor(private readonly directory: string, name = "copy") {
    this.copy = `${directory}+${name}`;
  }

  async take(): Promise<void> {
    await cp(this.directory, this.copy, { recursive: true });
  }

  /**
   * Moves the data directory to the copy's place, so that the node lacks it, as if its volume were
   * not mounted.
   */
  async takeAway(): Promise<void> {
    await rename(this.directory, this.copy);
  }

  /**
   * Rolls the data directory back to the copy. Whatever the node has stored since the copy was made
   * is lost.
   */
  async putBack(): Promise<void> {
    await rm(this.directory, { recursive: true, force: true });
    await rename(this.copy, this.directory);
  }
}

/**
 * Empties the directory, or creates it. An existing directory is not removed itself, as it may be a
 * mount point or a link.
 */
export async function emptyDirectory(directory: string): Promise<void> {
  await mkdir(directory, { recursive: true, mode: 0o700 });
  for (const name of await readdir(directory)) await rm(join(directory, name), { recursive: true });
}
