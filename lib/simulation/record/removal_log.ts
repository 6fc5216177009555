/**
 * The data directories that nodes were removed with: members must not take them back.
 *
 * The removal of a node is committed on one disk. Once every disk that has had it is replaced, or
 * removed itself, no member can know of it, and the node is a member as before. So the log also follows which
 * disks know.
 */
import type { MembershipDocument } from "../../dynamo/membership/membership_state.ts";
import type { NodeId } from "../../dynamo/types/ids.ts";

export class RemovalLog {
  /** For each node the directories, each with the number of removals that a disk must know of. */
  private readonly removals = new Map<NodeId, Map<string, number>>();
  /** For each disk, by its node's index: how many removals of each node it has known of. */
  private readonly known = new Map<number, Map<NodeId, number>>();

  clone(): RemovalLog {
    const copy = new RemovalLog();
    for (const [node, dataIds] of this.removals) copy.removals.set(node, new Map(dataIds));
    for (const [disk, counts] of this.known) copy.known.set(disk, new Map(counts));
    return copy;
  }

  /** The disk has this document from now on. */
  note(disk: number, { state: { members } }: MembershipDocument): void {
    for (const { member: { id }, removedData = [] } of members) {
      if (removedData.length <= this.knownTo(disk, id)) continue;
      const counts = this.known.get(disk) ?? new Map();
      this.known.set(disk, counts.set(id, removedData.length));
    }
  }

  /** The disk has nothing but this document from now on. */
  replaced(disk: number, document: MembershipDocument | null): void {
    this.known.delete(disk);
    if (document !== null) this.note(disk, document);
  }

  /** The node's machine was destroyed. Its removal is requested until it is known. */
  started(node: NodeId, dataId: string): void {
    this.add(node, dataId, 0);
  }

  /** The node was removed, and a disk knows of it. */
  committed(node: NodeId, dataId: string): void {
    this.add(node, dataId, this.mostKnown(node));
  }

  failed(node: NodeId, dataId: string): void {
    this.removals.get(node)?.delete(dataId);
  }

  /** Whether the node was ever removed, even if nobody knows of it any more. */
  has(node: NodeId): boolean {
    return (this.removals.get(node)?.size ?? 0) > 0;
  }

  /** Whether members must keep the node out with this directory. `disks`: the members'; by default all. */
  forbids(node: NodeId, dataId: string, disks?: readonly number[]): boolean {
    const removals = this.removals.get(node)?.get(dataId);
    return removals !== undefined && this.mostKnown(node, disks) >= removals;
  }

  private add(node: NodeId, dataId: string, removals: number): void {
    const dataIds = this.removals.get(node) ?? new Map<string, number>();
    this.removals.set(node, dataIds.set(dataId, dataIds.get(dataId) || removals));
  }

  private mostKnown(node: NodeId, disks: readonly number[] = [...this.known.keys()]): number {
    return Math.max(0, ...disks.map((disk) => this.knownTo(disk, node)));
  }

  private knownTo(disk: number, node: NodeId): number {
    return this.known.get(disk)?.get(node) ?? 0;
  }
}
