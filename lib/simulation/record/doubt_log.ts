/** When disks went missing, when nodes began to doubt ranges, and when the operator gave them up. */
import type { DoubtRecord } from "../../dynamo/types/doubt.ts";
import type { NodeId } from "../../dynamo/types/ids.ts";

export class DoubtLog {
  /** `isEarlier`: the node got a disk that it had before, and not an empty one. */
  readonly swaps: { readonly node: NodeId; readonly at: number; readonly isEarlier: boolean }[] =
    [];
  readonly acceptances: number[] = [];
  /** By id, when each doubt was first on a disk, and whose disks it names. */
  readonly raised = new Map<string, { readonly nodes: readonly NodeId[]; readonly at: number }>();

  onSaved(record: DoubtRecord | undefined, at: number): void {
    for (const { id, disks } of record?.open ?? []) {
      if (!this.raised.has(id)) this.raised.set(id, { nodes: disks.map((disk) => disk.id), at });
    }
  }
}
