/**
 * Passes a replica's effects, such as calls and disk accesses, to the host that runs it, and
 * assigns the ids that identify their outcomes. A *step* is the handling of one event.
 */
import type { MembershipDocument } from "./membership/membership_state.ts";
import type { Position } from "./ring/position.ts";
import type { DiskState } from "./types/boot.ts";
import type { RequestProgress } from "./types/client_messages.ts";
import type { DynamoError } from "./types/errors.ts";
import type { EffectSink, Reply } from "./types/events.ts";
import type { Guard } from "./types/guards.ts";
import type { Micros, NodeId } from "./types/ids.ts";
import type { Observation } from "./types/observations.ts";
import { namesTimeline, type PeerRequest } from "./types/peer_messages.ts";
import type { HintChange, KeyPlace, StoredRecord } from "./types/records.ts";
import { assert } from "./util/assert.ts";
import { IdTable } from "./util/id_table.ts";

/** The sink between events. It throws: a replica may cause effects only while it handles one. */
const NOWHERE: EffectSink = {
  push: ({ kind }) => {
    throw new Error(`A replica asks for '${kind}' outside a step`);
  },
};

/** The component that asked for a disk access. `disk_handlers.ts` routes the outcome to it. */
export type DiskUser =
  | "records"
  | "registry"
  | "disk-state"
  | "handoff"
  | "trees"
  | "census"
  | "anti-entropy"
  | "reaping"
  | "range-receiver"
  | "orphaned-replicas"
  | "lost-keys"
  | "listing"
  | "disk-age";

export class Outbox {
  /** The time at which the replica was given its latest event. */
  now: Micros = 0;
  private effects: EffectSink = NOWHERE;
  private lastId = 0;
  /** The node that sent each unanswered request; null if a client or an operator sent it. */
  private readonly unanswered = new IdTable<NodeId | null>();
  /**
   * The component that waits for each open disk scan or save. Accesses to single records are by far
   * the most frequent and have no entry, so an unknown id is taken to belong to "records".
   */
  private readonly diskUsers = new IdTable<DiskUser>();

  constructor(private readonly sender: { readonly timeline: number } = { timeline: 0 }) {}

  startIdsAbove(id: number): void {
    this.lastId = id;
  }

  /** Begins the handling of an event. Until `close` is called, all effects go to `effects`. */
  open(now: Micros, effects: EffectSink): void {
    this.now = now;
    this.effects = effects;
  }

  /** Forgets the host's sink for effects, which a clone of the replica must not share. */
  close(): void {
    this.effects = NOWHERE;
  }

  /** True if the host wants observations to say how each replica took part in a request. */
  get isWatched(): boolean {
    return this.effects.isWatched !== false;
  }

  /** Reports a finished request to the host. Calls `progress` only if the host wants the report. */
  concluded(progress: () => RequestProgress): void {
    this.effects.concluded?.(progress());
  }

  /**
   * Returns `refuses` unchanged. If it is true, tells the host that the named safety check has
   * refused something (`types/guards.ts`).
   */
  guard(name: Guard, refuses: boolean): boolean {
    if (refuses) this.effects.guarded?.(name);
    return refuses;
  }

  nextId(): number {
    return ++this.lastId;
  }

  call(to: NodeId, request: PeerRequest, timeoutMs: number): number {
    const id = this.nextId();
    this.effects.push({ kind: "call", id, to, request: this.withTimeline(request), timeoutMs });
    return id;
  }

  private withTimeline<Message>(message: Message): Message {
    const { timeline } = this.sender;
    return timeline === 0 ? message : { ...message, timeline };
  }

  /** Registers an incoming request, which `respond` may then answer once. */
  accept(id: number, from: NodeId | null = null): void {
    assert(this.unanswered.set(id, from), "requests under way have ids of their own", id);
  }

  /** Returns the peer that sent an unanswered request; null for a client or an operator. */
  askerOf(id: number): NodeId | null {
    return this.unanswered.get(id) ?? null;
  }

  respond(id: number, reply: Reply): void {
    assert(
      this.unanswered.take(id) !== undefined,
      "a request is answered at most once",
      id,
      reply.status,
    );
    const sent = namesTimeline(reply) ? this.withTimeline(reply) : reply;
    this.effects.push({ kind: "respond", id, reply: sent });
  }

  refuse(id: number, error: DynamoError): void {
    this.respond(id, { status: "error", error });
  }

  private nextIdFor(user: DiskUser): number {
    const id = this.nextId();
    this.diskUsers.set(id, user);
    return id;
  }

  /** Ends a disk access, and returns the component that waits for its outcome. */
  takeDiskUser(id: number): DiskUser {
    return this.diskUsers.take(id) ?? "records";
  }

  load(key: string, position: Position): number {
    const id = this.nextId();
    this.effects.push({ kind: "load", id, key, position });
    return id;
  }

  store(record: StoredRecord, position: Position, hints: HintChange | null): number {
    const id = this.nextId();
    this.effects.push(
      hints === null
        ? { kind: "store", id, position, record }
        : { kind: "store", id, position, record, hints },
    );
    return id;
  }

  remove(key: string, position: Position, hints: HintChange | null): number {
    const id = this.nextId();
    this.effects.push(
      hints === null
        ? { kind: "remove", id, key, position }
        : { kind: "remove", id, key, position, hints },
    );
    return id;
  }

  scan(
    user: DiskUser,
    range: { readonly from?: Position; readonly to?: Position },
    after: KeyPlace | null,
    limit: number,
  ): number {
    const id = this.nextIdFor(user);
    this.effects.push({ kind: "scan", id, ...range, after, limit });
    return id;
  }

  /**
   * Starts a scan that bypasses the caches, so that it finds damage on the disk itself. The host
   * may still use cached data that it has recently read from the disk and found sound.
   */
  scanDisk(
    user: DiskUser,
    range: { readonly from?: Position; readonly to?: Position },
    after: KeyPlace | null,
    limit: number,
  ): number {
    const id = this.nextIdFor(user);
    this.effects.push({ kind: "scan", id, ...range, after, limit, fromDisk: true });
    return id;
  }

  scanHints(target: NodeId, after: KeyPlace | null, limit: number): number {
    const id = this.nextIdFor("handoff");
    this.effects.push({ kind: "scan-hints", id, target, after, limit });
    return id;
  }

  save(document: MembershipDocument): number {
    const id = this.nextIdFor("registry");
    this.effects.push({ kind: "save", id, document });
    return id;
  }

  timer(at: Micros): number {
    const id = this.nextId();
    this.effects.push({ kind: "timer", id, at });
    return id;
  }

  saveDiskState(state: DiskState): number {
    const id = this.nextIdFor("disk-state");
    this.effects.push({ kind: "save-disk-state", id, state });
    return id;
  }

  emit(observation: Observation): void {
    this.effects.push({ kind: "emit", observation });
  }
}
