/** When disks went missing, when nodes began to doubt ranges, and when the operator gave them up. */
import type { MembershipDocument } from "../../dynamo/membership/membership_state.ts";
import type { MissingDisk } from "../../dynamo/types/doubt.ts";
import type { NodeId } from "../../dynamo/types/ids.ts";

interface Swap {
  readonly node: NodeId;
  readonly at: number;
}

/** A doubt, when it was first on a disk. */
interface Raised extends Swap {
  readonly disks: readonly MissingDisk[];
}

export class DoubtLog {
  /** A node has got another disk, or was removed with its own. */
  readonly swaps: Swap[] = [];
  readonly acceptances: number[] = [];
  /** By id. */
  readonly raised = new Map<string, Raised>();

  /** When a node has asked another for the keys of a range, by their ids. */
  private readonly listings = new Map<string, number[]>();

  onListing(node: NodeId, source: NodeId, at: number): void {
    const times = this.listings.get(`${node} ${source}`);
    if (times === undefined) this.listings.set(`${node} ${source}`, [at]);
    else times.push(at);
  }

  /** Whether the node began to copy from the source in that time. Its records may still be on their way. */
  hasListed(node: NodeId, source: NodeId, since: number, until: number): boolean {
    return this.listings.get(`${node} ${source}`)?.some((at) => at >= since && at <= until) ??
      false;
  }

  onSaved(node: NodeId, { doubts }: MembershipDocument, at: number): void {
    for (const { id, disks } of doubts?.open ?? []) {
      if (!this.raised.has(id)) this.raised.set(id, { disks, at, node });
    }
  }
}
