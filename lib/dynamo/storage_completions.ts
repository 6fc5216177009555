/** Passes the outcome of each read or change of a record to the part that waits for it. */
import { handlerOf } from "./conversation_handlers.ts";
import { SiblingWatch } from "./counters.ts";
import type { NodeContext } from "./node_context.ts";
import type { Parts } from "./parts.ts";
import type { StorageCompletion } from "./records/record_changes.ts";
import { isInDoubt } from "./requests/disk_limits.ts";
import { refusal } from "./types/errors.ts";
import type { NodeId } from "./types/ids.ts";
import { twinDotsIn } from "./versions/twins.ts";
import { valuesOf } from "./versions/versions.ts";

export class StorageCompletions {
  private readonly siblingWatch: SiblingWatch;
  private readonly twinWatch = new SiblingWatch(1);

  constructor(private readonly node: NodeContext, private readonly parts: Parts) {
    this.siblingWatch = new SiblingWatch(node.config.siblingsWarn);
  }

  /** Returns up to 100 keys that had at least `siblingsWarn` siblings after their last change. */
  crowdedKeys(): string[] {
    return this.siblingWatch.keys();
  }

  /** Returns up to 100 keys that had two versions under one dot after their last change. */
  twinKeys(): string[] {
    return this.twinWatch.keys();
  }

  handle(completions: readonly StorageCompletion[]): void {
    this.parts.rangeSender.settleFences();
    for (const completion of completions) {
      switch (completion.kind) {
        case "read":
          this.onRead(completion);
          break;
        case "read-failed":
          this.onReadFailed(completion);
          break;
        case "storing":
          this.parts.writes.onStoring(completion);
          break;
        case "changed":
          this.onChanged(completion);
          break;
        case "change-failed":
          this.onChangeFailed(completion);
          break;
        case "unreadable":
          if (completion.read?.kind === "request" && completion.read.withSent === true) {
            this.parts.damagedRecords.recoverAfterPause(completion.key);
          } else this.parts.damagedRecords.recover(completion.key);
          break;
      }
    }
  }

  private onRead({ read, key, record, caveat }: StorageCompletion & { kind: "read" }): void {
    const { node } = this;
    if (read.kind === "request") {
      const reply = { status: "record", siblings: record?.siblings ?? [] } as const;
      // A transfer needs the caveat `damaged` to carry the mark along, so a doubt does not hide it.
      const doubt = caveat ?? (isInDoubt(node, key) ? "lost" : undefined);
      node.out.respond(read.request, doubt === undefined ? reply : { ...reply, doubt });
      return;
    }
    if (read.kind === "orphan") {
      this.parts.orphanedReplicas.onRead(read.request, key, record);
      return;
    }
    if (read.kind === "reap") {
      this.parts.reaping.answers.onRead(read.look, key, record);
      if (record !== null && record.hintFor === undefined) this.noteLeftBehind(key);
      return;
    }
    const conversation = node.conversations.get(read.conversation);
    if (conversation === undefined) return;
    handlerOf(conversation).onRecord?.(this.parts, conversation, record, caveat);
  }

  private onReadFailed(
    { read, key, reason, unreadable }: StorageCompletion & { kind: "read-failed" },
  ): void {
    const { node } = this;
    this.noteFailure(key, reason);
    if (read.kind === "orphan") {
      this.parts.orphanedReplicas.onRead(read.request, key, null);
      return;
    }
    if (read.kind === "reap") {
      this.parts.reaping.answers.onReadFailed(read.look, key);
      return;
    }
    if (read.kind !== "conversation") {
      const code = unreadable ? "record-damaged" : "storage-failed";
      node.out.refuse(read.request, refusal(code, `Cannot read '${key}': ${reason}`));
      return;
    }
    const conversation = node.conversations.get(read.conversation);
    if (conversation === undefined) return;
    handlerOf(conversation).onRecordFailed?.(this.parts, conversation, reason);
  }

  private onChanged(completion: StorageCompletion & { kind: "changed" }): void {
    const { change, key, siblings } = completion;
    const { out } = this.node;
    this.parts.lostKeys.onChanged(key);
    this.siblingWatch.note(key, siblings.length);
    // The `siblings` observation counts only values, because a read shows clients no tombstones.
    const values = valuesOf(siblings).length;
    if (values > 1) out.emit({ type: "siblings", key, count: values });
    // In the other modes, an actor can issue a dot again without any fault.
    const twins = twinDotsIn(this.node.versioning.isExact ? siblings : []);
    this.twinWatch.note(key, twins.length);
    if (twins.length > 0) out.emit({ type: "dot-reused", key });
    const isHandOver = change.kind === "hint-done" || change.kind === "let-go";
    if (!isHandOver && (!("hintFor" in change) || change.hintFor === null)) this.noteForeign(key);
    // The scan for orphaned replicas skips damaged records, so it must run again after a repair.
    if (change.kind === "rewrite" || change.kind === "recover") this.noteLeftBehind(key);
    switch (change.kind) {
      case "write":
        if (change.hintFor !== null) this.noteHint(key, change.hintFor);
        else this.parts.rangeSender.requireUnfenced(key);
        this.parts.writes.onChanged(completion, change.conversation);
        break;
      case "merge":
        if (change.hintFor !== null) this.noteHint(key, change.hintFor);
        if (change.repair !== undefined) {
          this.parts.antiEntropy.repairs.onMerged(change.repair, siblings, change.siblings);
        }
        if (change.pull !== undefined) this.parts.rangeReceiver.onMerged(change.pull, true);
        if (change.request === null) break;
        if (change.hintFor === null) this.parts.rangeSender.requireUnfenced(key);
        this.parts.handoff.release(change.request);
        this.node.removal.acknowledge(change.request, twins);
        break;
      case "drop":
        this.parts.reaping.answers.onDropped(change.drop, siblings.length === 0 ? key : null);
        break;
      case "let-go":
        this.parts.orphanedReplicas.onLetGo(key);
        if (siblings.length > 0 || completion.isLost) this.noteLeftBehind(key);
        break;
      case "hint-done":
        this.parts.orphanedReplicas.onHintDone(key, siblings);
        this.parts.acts.wake();
        break;
      case "rewrite":
        this.parts.damagedRecords.onRecovered(key, false);
        break;
      case "recover":
        this.parts.damagedRecords.onRecovered(key, change.siblings.length + siblings.length === 0);
        break;
    }
  }

  private onChangeFailed(
    { change, key, error, context = null }: StorageCompletion & { kind: "change-failed" },
  ): void {
    if (error.code === "storage-failed" || error.code === "record-damaged") {
      this.noteFailure(key, error.message);
    }
    this.noteForeign(key);
    switch (change.kind) {
      case "write":
        if (error.code === "storage-failed") {
          this.parts.coordination.failedDisk.stepAside(change.conversation, error, context);
        } else this.parts.writes.onChangeFailed(change.conversation, error);
        break;
      case "merge":
        if (change.repair !== undefined) {
          this.parts.antiEntropy.repairs.onMergeFailed(change.repair);
        }
        if (change.pull !== undefined) this.parts.rangeReceiver.onMerged(change.pull, false);
        if (change.request === null) break;
        this.parts.handoff.release(change.request);
        this.node.out.refuse(change.request, error);
        break;
      case "drop":
        // The tombstone may still be on the disk. That is safe, and later reaping may remove it.
        this.parts.reaping.answers.onDropped(change.drop);
        break;
      case "let-go":
        this.parts.orphanedReplicas.onLetGo(key);
        this.noteLeftBehind(key);
        break;
      case "hint-done":
        // The failed disk write may still have removed the hint, leaving a record to clean up.
        this.noteLeftBehind(key);
        break;
      case "rewrite":
        // The Merkle tree may have left the damaged record out. This call makes the tree scan the
        // record's leaf again, and that scan retries the rewrite if the record is still cached.
        this.node.tombstones.onUnknownChange(key);
        break;
      case "recover":
        this.parts.damagedRecords.onNotRecovered(key);
        break;
    }
  }

  /**
   * Looks for an orphaned copy after a change of the key, if the membership has ever changed. The
   * key's range may have moved to other owners while the change was being stored.
   */
  private noteForeign(key: string): void {
    if (!this.node.membership.isInitial) this.noteLeftBehind(key);
  }

  /**
   * Schedules a scan for orphaned copies if this node neither owns the key nor is about to. Until a
   * non-owner has dropped its copy, the key's tombstone cannot be reaped.
   */
  private noteLeftBehind(key: string): void {
    if (!this.node.ownership.isForeign(key)) return;
    this.parts.orphanedReplicas.onLeftBehind();
    this.parts.acts.wake();
  }

  private noteFailure(key: string, reason: string): void {
    this.node.counters.storageFailures++;
    this.node.out.emit({ type: "storage-failed", key, reason });
  }

  private noteHint(key: string, target: NodeId): void {
    this.node.counters.hintsStored++;
    this.node.out.emit({ type: "hint-stored", key, for: target });
  }
}
