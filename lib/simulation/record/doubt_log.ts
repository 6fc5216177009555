/** When disks went missing, when nodes began to doubt ranges, and when the operator gave them up. */
import type { MembershipDocument } from "../../dynamo/membership/membership_state.ts";
import type { MissingDisk } from "../../dynamo/types/doubt.ts";
import type { NodeId } from "../../dynamo/types/ids.ts";
import type { Life } from "../../dynamo/types/life.ts";

interface Swap {
  readonly node: NodeId;
  readonly at: number;
}

/** A doubt, when it was first on a disk. */
interface Raised {
  readonly disks: readonly MissingDisk[];
  readonly at: number;
  /** That disk had met only other empty ones, so it knew of no change of the members. */
  readonly isBlind: boolean;
}

export class DoubtLog {
  /** A node has got another disk, or was removed with its own. */
  readonly swaps: Swap[] = [];
  /** Those in which it got an earlier disk, with the last life of that. */
  readonly returns: (Swap & { readonly kept: Life })[] = [];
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

  onSaved({ doubts, blank }: MembershipDocument, at: number): void {
    for (const { id, disks } of doubts?.open ?? []) {
      if (!this.raised.has(id)) this.raised.set(id, { disks, at, isBlind: blank === true });
    }
  }

  /** Whether one of the nodes got a backup in that time that no doubt could tell from its missing disk. */
  hasPassedForMissing(nodes: readonly NodeId[], since: number, until: number): boolean {
    const named = [...this.raised.values()].flatMap(({ disks }) => disks);
    return this.returns.some(({ node, at, kept }) =>
      nodes.includes(node) && at > since && at < until &&
      named.some(({ id, dataId, writes }) =>
        id === node && dataId === kept.dataId && writes <= kept.writes
      )
    );
  }
}
