/** Changes of a node's data directory. The node must not run during any of them. */
import { cp, mkdir, readdir, rename, rm } from "node:fs/promises";
import { join } from "node:path";

/** A copy of a data directory, beside it. */
export class DiskCopy {
  private readonly copy: string;

  /** `name` tells several copies of one directory apart. */
  constructor(private readonly directory: string, name = "copy") {
    this.copy = `${directory}+${name}`;
  }

  async take(): Promise<void> {
    await cp(this.directory, this.copy, { recursive: true });
  }

  /** Leaves the node without a directory, as if its volume were not mounted. */
  async takeAway(): Promise<void> {
    await rename(this.directory, this.copy);
  }

  /** Whatever the node has stored since the copy was made is removed. */
  async putBack(): Promise<void> {
    await rm(this.directory, { recursive: true, force: true });
    await rename(this.copy, this.directory);
  }
}

/** Empties or creates the directory. One that exists stays, as it may be a mount point or a link. */
export async function emptyDirectory(directory: string): Promise<void> {
  await mkdir(directory, { recursive: true, mode: 0o700 });
  for (const name of await readdir(directory)) await rm(join(directory, name), { recursive: true });
}
