/**
 * The event loop around a replica in a process. It delivers events to `Replica.step` and executes the
 * resulting effects with HTTP/2, Deno KV and the wall clock. It makes no protocol decisions. The
 * simulator has another loop around the same replica; `lib/dynamo/types/events.ts` defines the
 * interface to both.
 *
 * Executing an effect can cause the next event immediately. So events wait in a queue, and steps are
 * never nested.
 */
import type { Replica } from "../../lib/dynamo/replica.ts";
import type { AdminReply, AdminRequest } from "../../lib/dynamo/types/admin.ts";
import type {
  ClientReply,
  ClientRequest,
  ErrorReply,
} from "../../lib/dynamo/types/client_messages.ts";
import type { Effect, Event, Reply } from "../../lib/dynamo/types/events.ts";
import type { Micros, NodeId } from "../../lib/dynamo/types/ids.ts";
import type { ListReply, ListRequest } from "../../lib/dynamo/types/listing.ts";
import type { Observation } from "../../lib/dynamo/types/observations.ts";
import type { PeerReply, PeerRequest } from "../../lib/dynamo/types/peer_messages.ts";
import type { StoredRecord } from "../../lib/dynamo/types/records.ts";
import { IdTable } from "../../lib/dynamo/util/id_table.ts";
import type { Siblings } from "../../lib/dynamo/versions/versions.ts";
import { EncodedSiblings } from "../codec/encoded_siblings.ts";
import { logDefect } from "../system/log.ts";
import type { PeerCaller, PutRequest } from "../rpc/peer_caller.ts";
import { type HostStore, StorageError } from "../storage/storage.ts";
import { Queue } from "./queue.ts";
import { RemovalLog } from "./removal_log.ts";
import { nowMicros } from "./wall_clock.ts";

/** The part of a replica that the host needs. */
export type Stepper = Pick<Replica, "step">;

/** The name of the membership document in the store. */
export const MEMBERSHIP = "membership";

/** Receives the replica's reply to a request of a client, a peer or an administrator. */
type ReplyCallback = (reply: Reply) => void;

/**
 * The shortest delay of the timer, in milliseconds. Every request has a deadline, so under load one
 * is always due soon, although few of them find any work left. The minimum lets one timer serve all
 * deadlines of these milliseconds.
 */
const TIMER_MS_MIN = 5;
/**
 * If the timer fires more than this many milliseconds late, the process is assumed to have been
 * paused.
 */
const PAUSE_MS = 50;
/**
 * After a pause of the process, the replica's timer is held back for a *grace* period of this many
 * turns of the event loop. Each turn takes at least `TIMER_MS_MIN`, so the grace is 50 ms on an
 * idle node. The grace is measured in turns and not in time, because a second pause would use up
 * the time before any answer is read.
 */
const GRACE_TURNS = 10;
/**
 * If the timer is late more often than this in one grace period, the node is busy and not paused,
 * so the grace ends.
 */
const GRACE_PAUSES_MAX = 3;
/**
 * The minimum time between two grace periods, so that a node that is always busy still gets its
 * timers.
 */
const GRACES_APART_MS = 1_000;
/**
 * The longest delay that `setTimeout` allows, in milliseconds. A longer wait is split into several.
 */
const TIMER_MS_MAX = 2 ** 31 - 1;

export class Host {
  readonly removals = new RemovalLog();
  readonly work = { steps: 0, messages: 0 };
  private lastChange: Promise<void> = Promise.resolve();
  private readonly inbox = new Queue<Event>();
  private readonly effects = new Queue<Effect>();
  private stepping = false;
  private encoded: EncodedSiblings | null = null;
  private failed = false;
  private lastRequest = 0;
  private waiting = new IdTable<ReplyCallback>();
  private readonly listeners = new Set<(observation: Observation) => void>();
  private readonly sink = {
    isWatched: false,
    push: (effect: Effect) => this.effects.push(effect),
  };
  private hasListenerFailed = false;
  private watchers = 0;
  private timer: ReturnType<typeof setTimeout> | undefined;
  /** The `performance.now()` at which the timer should fire; infinite while no timer is set. */
  private timerDueAtMs = Infinity;
  /** The `performance.now()` at which the node was last in a grace period. */
  private lastInGrace = -Infinity;
  private graceTurnsLeft = 0;
  /** The number of pauses in the current grace period, including the pause that began it. */
  private gracePauses = 0;
  private stopped = false;

  /**
   * `onDefect` is called when the replica throws, because its state can then be wrong.
   * `onMembershipSaved` is called after the replica has processed that a membership is durable.
   */
  constructor(
    private readonly replica: Stepper,
    private readonly store: HostStore,
    private readonly peers: PeerCaller,
    private readonly onDefect: (error: unknown) => void,
    private readonly onMembershipSaved: () => void = () => {},
    private readonly now: () => Micros = nowMicros,
  ) {}

  /** The number of unanswered requests from clients and peers. */
  get requestsWaiting(): number {
    return this.waiting.size;
  }

  /**
   * Resolves when all disk changes begun so far have ended. The store commits in order, so it is
   * enough to wait for the last.
   */
  diskWritten(): Promise<void> {
    return this.lastChange;
  }

  /** Starts the replica. Call this once, before any request. */
  start(hasRecords: boolean): void {
    this.deliver({ kind: "start", ...hasRecords && { hasRecords } });
  }

  /** Delivers a client's request; `answer` is called once. */
  client(request: ClientRequest, answer: (reply: ClientReply) => void): void {
    const id = this.addWaiting(answer as ReplyCallback);
    this.deliver({ kind: "client", id, request });
  }

  /** Delivers a client's request for a page of keys; `answer` is called once. */
  list(request: ListRequest, answer: (reply: ListReply | ErrorReply) => void): void {
    this.deliver({ kind: "client", id: this.addWaiting(answer as ReplyCallback), request });
  }

  /** Delivers a call of another node; `answer` is called once. */
  peer(from: NodeId, request: PeerRequest, answer: (reply: PeerReply) => void): void {
    const id = this.addWaiting(answer as ReplyCallback);
    this.deliver({ kind: "peer", id, from, request });
  }

  /** Delivers an administrator's request; `answer` is called once. */
  admin(request: AdminRequest, answer: (reply: AdminReply) => void): void {
    const id = this.addWaiting(answer as ReplyCallback);
    this.deliver({ kind: "admin", id, request });
  }

  /**
   * Subscribes to the replica's observations, and turns on the details of how each replica took
   * part in a request. Returns a function that unsubscribes.
   */
  watch(listener: (observation: Observation) => void): () => void {
    this.watchers++;
    this.sink.isWatched = true;
    const unsubscribe = this.observe(listener);
    return () => {
      unsubscribe();
      this.watchers--;
      this.sink.isWatched = this.watchers > 0;
    };
  }

  /**
   * Subscribes to the replica's observations, like `watch`, but without turning on the details of
   * requests. Returns a function that unsubscribes.
   */
  observe(listener: (observation: Observation) => void): () => void {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  }

  /** Ends the loop. Later events are dropped, and pending requests are not answered. */
  stop(): void {
    this.stopped = true;
    clearTimeout(this.timer);
    this.waiting = new IdTable();
    this.listeners.clear();
  }

  private addWaiting(answer: ReplyCallback): number {
    const id = ++this.lastRequest;
    this.waiting.set(id, answer);
    return id;
  }

  private deliver(event: Event): void {
    if (this.stopped || this.failed) return;
    if (event.kind !== "timer") this.work.steps++;
    if (event.kind === "peer" || event.kind === "reply") this.work.messages++;
    this.inbox.push(event);
    if (this.stepping) return;
    this.stepping = true;
    // Read the clock once: an event and all events that it causes immediately get the same time.
    const now = this.now();
    try {
      for (let next = this.inbox.take(); next !== undefined; next = this.inbox.take()) {
        this.replica.step(now, next, this.sink);
        let effect = this.effects.take();
        while (effect !== undefined) {
          this.execute(effect);
          effect = this.effects.take();
        }
      }
    } catch (error) {
      this.failed = true;
      this.onDefect(error);
    } finally {
      this.stepping = false;
      this.encoded = null;
    }
  }

  private execute(effect: Effect): void {
    switch (effect.kind) {
      case "call":
        this.call(effect);
        break;
      case "respond":
        this.respond(effect.id, effect.reply);
        break;
      case "load":
        this.load(effect);
        break;
      case "store":
        this.changeDisk(
          effect.id,
          this.store.store(
            effect.record,
            effect.position,
            effect.hints,
            this.encode(effect.record.siblings),
          ),
        );
        break;
      case "remove":
        this.removals.add(effect.position);
        this.changeDisk(
          effect.id,
          this.store.delete(effect.key, effect.position, effect.hints),
        );
        break;
      case "scan":
        this.scan(effect);
        break;
      case "scan-hints":
        this.scanHints(effect);
        break;
      case "save":
        this.changeDisk(
          effect.id,
          this.store.writeMeta(MEMBERSHIP, effect.document),
          this.onMembershipSaved,
        );
        break;
      case "save-disk-state":
        this.changeDisk(effect.id, this.store.saveDiskState(effect.state));
        break;
      case "timer":
        this.setTimer(effect.id, effect.at);
        break;
      case "emit":
        this.emit(effect.observation);
        break;
    }
  }

  /**
   * Passes an observation to the listeners. They only do side jobs such as metrics, so a listener
   * that throws does not stop the replica.
   */
  private emit(observation: Observation): void {
    for (const listener of this.listeners) {
      try {
        listener(observation);
      } catch (error) {
        if (this.hasListenerFailed) continue;
        this.hasListenerFailed = true;
        logDefect("A listener to the node's events has failed", error);
      }
    }
  }

  private call({ id, to, request, timeoutMs }: Effect & { kind: "call" }): void {
    const sent: PeerRequest | PutRequest = request.method === "replica.put"
      ? { ...request, encoded: this.encode(request.siblings) }
      : request;
    this.peers.call(to, sent, timeoutMs, (answer) => {
      if (answer.kind === "reply") this.deliver({ kind: "reply", id, reply: answer.reply });
      else {
        const { undelivered, reason } = answer;
        this.deliver({ kind: "call-failed", id, undelivered, reason });
      }
    });
  }

  /**
   * Encodes siblings, and reuses the result when the same step both stores and sends them.
   * Comparing by identity is enough, because the core never mutates siblings.
   */
  private encode(siblings: Siblings): EncodedSiblings {
    if (this.encoded?.siblings !== siblings) this.encoded = new EncodedSiblings(siblings);
    return this.encoded;
  }

  private respond(id: number, reply: Reply): void {
    this.waiting.take(id)?.(reply);
  }

  private load({ id, key, position }: Effect & { kind: "load" }): void {
    const known = this.store.loadFromMemory(key, position);
    if (known !== undefined) return this.loaded(id, known);
    this.store.load(key, position).then(
      (record) => this.loaded(id, record),
      (error) => this.storageFailed(id, error),
    );
  }

  private loaded(id: number, record: StoredRecord | null): void {
    const isFull = record === null && this.store.refusesNewKeys;
    this.deliver(
      isFull ? { kind: "loaded", id, record, full: true } : { kind: "loaded", id, record },
    );
  }

  /**
   * Waits for a change of the disk, and reports its outcome to the replica, with the disk's count
   * of writes.
   */
  private changeDisk(id: number, change: Promise<void>, afterwards?: () => void): void {
    this.lastChange = change.then(
      () => {
        this.deliver({ kind: "stored", id, writes: this.store.writes });
        afterwards?.();
      },
      (error) => this.storageFailed(id, error),
    );
  }

  private scan({ id, from, to, after, limit, fromDisk }: Effect & { kind: "scan" }): void {
    const options = {
      limit,
      ...(from === undefined ? {} : { from }),
      ...(to === undefined ? {} : { to }),
      ...(after === null ? {} : { after }),
      ...(fromDisk === undefined ? {} : { fromDisk }),
    };
    this.store.scan(options).then(
      ({ records, unreadable, next }) => {
        const keysOf = (isCached: boolean) =>
          unreadable.flatMap((record) =>
            record.key !== null && (record.isCached === true) === isCached ? [record.key] : []
          );
        const cached = keysOf(true);
        const damaged = keysOf(false);
        const keyless = unreadable.filter(({ key }) => key === null)
          .map(({ position }) => position);
        this.deliver({
          kind: "scanned",
          id,
          records: records.map(({ record }) => record),
          ...(cached.length === 0 ? {} : { cached }),
          ...(damaged.length === 0 ? {} : { damaged }),
          ...(keyless.length === 0 ? {} : { keyless }),
          ...(this.store.refusesNewKeys ? { full: true } : {}),
          next,
        });
      },
      (error) => this.storageFailed(id, error),
    );
  }

  private scanHints({ id, target, after, limit }: Effect & { kind: "scan-hints" }): void {
    this.store.scanHints(target, { limit, ...(after === null ? {} : { after }) }).then(
      (places) => this.deliver({ kind: "hints-scanned", id, places }),
      (error) => this.storageFailed(id, error),
    );
  }

  private storageFailed(id: number, error: unknown): void {
    const reason = error instanceof Error ? error.message : String(error);
    const code = error instanceof StorageError ? error.code : null;
    const full = code === "full" || code === "read-only" ? { full: true } as const : {};
    this.deliver({
      kind: "storage-failed",
      id,
      reason,
      unreadable: code === "unreadable",
      ...full,
    });
  }

  private setTimer(id: number, at: Micros): void {
    clearTimeout(this.timer);
    const now = performance.now();
    // Check for a pause here too. Under load, a request is handled first after a pause, and the
    // replica then replaces its overdue timer before that can fire.
    this.noticePause(now);
    const dueMs = Math.ceil((at - this.now()) / 1_000);
    const waitMs = this.graceTurnsLeft > 0 ? TIMER_MS_MIN : Math.max(TIMER_MS_MIN, dueMs);
    this.timerDueAtMs = now + waitMs;
    if (waitMs > TIMER_MS_MAX) {
      this.timer = setTimeout(() => this.setTimer(id, at), TIMER_MS_MAX);
    } else this.timer = setTimeout(() => this.onTimerFired(id, at), waitMs);
  }

  private onTimerFired(id: number, at: Micros): void {
    const now = performance.now();
    this.noticePause(now);
    this.timerDueAtMs = Infinity;
    if (this.graceTurnsLeft > 0) {
      this.graceTurnsLeft--;
      this.lastInGrace = now;
      return this.setTimer(id, at);
    }
    this.deliver({ kind: "timer", id });
  }

  /**
   * Begins a grace period if the timer is overdue because the process was paused. After a pause,
   * timers run before any socket is read, so peers would be taken for silent although their answers
   * are waiting. The grace lets the node read those answers first, and gives peers that were paused
   * too time to answer.
   */
  private noticePause(now: number): void {
    if (now - this.timerDueAtMs <= PAUSE_MS) return;
    if (this.graceTurnsLeft === 0) {
      if (now - this.lastInGrace <= GRACES_APART_MS) return;
      this.graceTurnsLeft = GRACE_TURNS;
      this.gracePauses = 0;
    }
    this.gracePauses++;
    if (this.gracePauses > GRACE_PAUSES_MAX) this.graceTurnsLeft = 0;
    this.lastInGrace = now;
  }
}
