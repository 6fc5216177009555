/**
 * Applies a client's write, or a merge of another node's siblings, to a record in memory
 * (`work.record`). A refused change leaves the record as it is. `local_records.ts` stores the
 * result.
 */
import type { Actors } from "../context/actors.ts";
import type { Outbox } from "../outbox.ts";
import type { TombstoneWatch } from "../repair/tombstone_watch.ts";
import { type DynamoError, refusal } from "../types/errors.ts";
import type { NodeId } from "../types/ids.ts";
import type { Knobs } from "../types/knobs.ts";
import type { StoredRecord } from "../types/records.ts";
import type { Actor } from "../versions/clock.ts";
import { merged, written } from "../versions/sound.ts";
import {
  type CausalContext,
  EMPTY_CONTEXT,
  sameSiblings,
  type Versioning,
} from "../versions/versions.ts";
import type { Census } from "./census.ts";
import type { DiskLatency } from "./disk_latency.ts";
import { FormerActors } from "./former_actors.ts";
import { type HintBook, hintOf, hintsBeyond, withHint } from "./hints.ts";
import type { Change } from "./record_changes.ts";
import type { Applied, Work } from "./record_work.ts";
import { type SiblingBounds, siblingRefusal } from "./sibling_limits.ts";
import { actorAfter, markedIfEmpty, withSiblings } from "./stored_state.ts";

export interface RecordBounds extends SiblingBounds {
  readonly hintsMax: number;
}

/** The parts of `NodeContext` that are needed to change a record. */
export interface RecordOwner {
  readonly knobs: Knobs;
  readonly out: Outbox;
  readonly actors: Actors;
  readonly ownership: {
    /** True if this node does not own the key, and the tokens do not assign the key to it. */
    isForeign(key: string): boolean;
    wasNeverComplete(key: string): boolean;
  };
  readonly hints: HintBook;
  readonly disk: DiskLatency;
  /** Watches keys being reaped. It is told of each disk write, and knows dropped tombstones. */
  readonly tombstones: TombstoneWatch;
  readonly census: Census;
}

export class VersionChanges {
  readonly formerActors: FormerActors;

  constructor(
    private readonly versioning: Versioning,
    private readonly bounds: RecordBounds,
    private readonly owner: RecordOwner,
  ) {
    this.formerActors = new FormerActors(owner.knobs.formerActorsMax, owner.out);
  }

  merge(
    work: Work,
    change: Change & { kind: "merge" | "recover" },
    out: Outbox,
  ): Applied {
    const hintFor = change.kind === "merge" ? change.hintFor : null;
    const refusal = this.hintRefusal(work, hintFor);
    const isGone = hintFor === null &&
      out.guard("tombstone-dropped", this.owner.tombstones.isReaped(work.key, change.siblings));
    if (refusal === null && !isGone) {
      const siblings = merged(this.versioning, work.record.siblings, change.siblings);
      const record = sameSiblings(siblings, work.record.siblings)
        ? work.record
        : withSiblings(work.record, siblings, actorAfter(work.record, siblings));
      work.record = hintFor === null ? record : withHint(record, hintFor, out.now);
      if (change.kind === "merge" && change.isLost) work.record = markedIfEmpty(work.record);
    }
    return { change, context: null, refusal };
  }

  write(work: Work, change: Change & { kind: "write" }, out: Outbox): Applied {
    const { record } = work;
    const actor = this.actorFor(record, change.context, out);
    const result = written(this.versioning, record.siblings, {
      actor,
      context: change.context ?? EMPTY_CONTEXT,
      value: change.value,
      contentType: change.contentType,
      nowUs: out.now,
    });
    const refusal = this.hintRefusal(work, change.hintFor) ??
      siblingRefusal(this.bounds, work.key, record.siblings, result);
    if (refusal !== null) return { change, context: null, refusal };
    const after = withSiblings(record, result.siblings, actor);
    work.record = change.hintFor === null ? after : withHint(after, change.hintFor, out.now);
    return { change, context: result.context, refusal: null, dot: result.version.dot };
  }

  /** Returns this node's name in the write's clock: the key's earlier one if safe, or a new one. */
  private actorFor(
    { key, actor }: StoredRecord,
    context: CausalContext | null,
    out: Outbox,
  ): Actor {
    const { owner, versioning } = this;
    const own = actor ?? (versioning.isExact ? this.formerActors.take(key, context) : undefined);
    const needsNew = own === undefined || out.guard("actor-retired", !owner.actors.mayReuse(own));
    return needsNew ? owner.actors.next() : own;
  }

  /**
   * Returns an error if the change needs a new hint and this node has no room for it; else null. A
   * coordinator that gets this error from a peer looks for another stand-in.
   */
  private hintRefusal({ key, record, stored }: Work, target: NodeId | null): DynamoError | null {
    if (target === null || hintOf(record, target) !== undefined) return null;
    // Earlier changes of the same batch may have added hints that `HintBook` does not count yet.
    const promised = hintsBeyond(stored, record);
    if (this.owner.hints.hasRoom(promised)) return null;
    const why = `this node holds ${this.bounds.hintsMax} hints, as many as it may`;
    return refusal("hints-full", `Cannot keep '${key}' for ${target}: ${why}`);
  }
}
