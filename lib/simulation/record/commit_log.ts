/** Logs when each write first became durable on each node. */

/**
 * The first commit of a write on one node. The commits of a write form a linked list, newest first.
 */
interface Commit {
  readonly node: number;
  readonly at: number;
  readonly earlier: Commit | undefined;
}

export class CommitLog {
  /** The newest commit of each write, indexed by the write's id. */
  private newest: (Commit | undefined)[] = [];

  clone(): CommitLog {
    const copy = new CommitLog();
    copy.newest = this.newest.slice();
    return copy;
  }

  /** Logs that the write is durable on the node, unless it has been before. */
  add(write: number, node: number, at: number): void {
    if (this.committedAt(write, node) !== undefined) return;
    this.newest[write] = { node, at, earlier: this.newest[write] };
  }

  /** Returns the time at which the write first became durable on the node, if it ever did. */
  committedAt(write: number, node: number): number | undefined {
    let commit = this.newest[write];
    while (commit !== undefined && commit.node !== node) commit = commit.earlier;
    return commit?.at;
  }

  /** True if the write has been durable on any node. */
  has(write: number): boolean {
    return this.newest[write] !== undefined;
  }
}
