/**
 * The calls from this node to one peer.
 *
 * Calls are messages of one long request, and their answers come back in any order. The calls made in one
 * turn of the event loop are written as one batch, which makes many calls cheap: measured, 84 µs of
 * CPU time for a single call, 5 µs for each of 30. But while calls come one by one, each is written
 * at once: a single client's get then takes a tenth less time.
 *
 * When a session is silent for too long, the next calls use a new one. Measured, an old session needs
 * 1.5 s to recover from a network cut, and a new one opens in 2 ms. While a peer is stopped, no new
 * session opens. Calls to it then fail as *undelivered*, so a write can be sent to another node.
 */
import { IdTable } from "../../lib/dynamo/util/id_table.ts";
import { bytesOf, charactersOf, type Message } from "./attachments.ts";
import { Attempts } from "./attempts.ts";
import { STOPPING_ID } from "./messages.ts";
import { type CallAnswer, refuseCall, STILL_CONNECTING } from "./peer_caller.ts";
import { RpcSession, type SessionOptions } from "./session.ts";
import type { MethodTraffic } from "./traffic.ts";

export class OutgoingCall {
  readonly characters: number;
  /** Null until the call is written. */
  session: RpcSession | null = null;
  sentAt = 0;

  /**
   * `id` is unique on a link. `deadline` is when the caller stops waiting, ms of `performance.now()`.
   * The bytes of the peer's answer are added to `traffic`.
   */
  constructor(
    readonly id: number,
    readonly message: Message,
    readonly deadline: number,
    readonly traffic: MethodTraffic,
    readonly answer: (answer: CallAnswer) => void,
  ) {
    this.characters = charactersOf(message);
  }
}

/** Reads one reply. Its id names the call that it answers; null if it has none. */
type ReplyReader = (
  message: Message,
) => { readonly id: number | null; readonly answer: CallAnswer } | null;

/** A batch ends after this many calls, or with the call that exceeds the characters. */
const BATCH_CALLS_MAX = 256;
const BATCH_CHARACTERS_MAX = 262_144;
/**
 * The most calls that wait for a peer, to be written or to be answered, and their characters together.
 * Further ones fail at once and are *undelivered*. A single call of any length is always taken.
 */
const CALLS_MAX = 50_000;
const CHARACTERS_MAX = 128 * 1_048_576;
/** If a session with pending calls is silent for this long and two round trips, a new one is tried. */
const SILENCE_MS = 1_000;
const SWEEP_MS = 100;
/** How long a sweep lets answers be read. */
const READ_MS = 10;
/** Deno does not promise to read a socket between two timers, so a late answer gets many turns. */
const READ_TURNS = 10;
/** After a failed attempt to connect, calls wait this long and share the next attempt. */
const RECONNECT_MS = 10;

export class PeerLink {
  /** The session that has opened, and takes new calls. */
  private session: RpcSession | null = null;
  private readonly attempts = new Attempts(() => this.newSession());
  private queue: OutgoingCall[] = [];
  /** Of all calls without an answer. */
  private characters = 0;
  /** Calls that were written and have no answer yet. */
  private readonly pending = new IdTable<OutgoingCall>();
  /** Sessions that are not written to any more, but may still bring answers. */
  private readonly retired = new Set<RpcSession>();
  private flushing = false;
  /** Whether the last call was made while no other one was under way. */
  private wasLastCallAlone = false;
  private sweeper: ReturnType<typeof setTimeout> | undefined;
  private pause: ReturnType<typeof setTimeout> | undefined;
  private isClosed = false;
  /** For `/metrics`; `pieces` counts batches. */
  readonly counters = { calls: 0, pieces: 0, sessions: 0 };

  constructor(private readonly options: SessionOptions, private readonly read: ReplyReader) {}

  send(call: OutgoingCall): void {
    const refused = this.isClosed ? "the node is stopping" : this.whyFull(call.characters);
    if (refused !== null) {
      refuseCall(call.answer, refused);
      return;
    }
    this.queue.push(call);
    this.characters += call.characters;
    this.sweeper ??= setTimeout(() => this.sweepSoon(), SWEEP_MS);
    const isAlone = this.queue.length + this.pending.size === 1;
    const comeOneByOne = isAlone && this.wasLastCallAlone;
    this.wasLastCallAlone = isAlone;
    if (comeOneByOne) this.flush();
    else this.flushSoon();
  }

  private whyFull(characters: number): string | null {
    const calls = this.queue.length + this.pending.size;
    if (calls >= CALLS_MAX) return `${calls} calls wait for the peer, as many as may`;
    if (calls === 0 || this.characters + characters <= CHARACTERS_MAX) return null;
    return `calls with ${this.characters} characters wait for the peer, and ${CHARACTERS_MAX} may`;
  }

  /** Makes further calls on a new session. Those under way still get their answers. */
  renew(): void {
    this.attempts.end();
    const { session } = this;
    if (session === null) return this.flushSoon();
    this.leave(session);
    session.retire();
  }

  /** Fails all pending calls and closes the connections. */
  close(reason = "the node is stopping"): void {
    this.isClosed = true;
    clearTimeout(this.sweeper);
    clearTimeout(this.pause);
    this.attempts.end();
    this.session?.drop(reason);
    for (const session of [...this.retired]) session.drop(reason);
    this.failQueued(reason, () => true);
  }

  /** Writes at the end of this turn of the event loop, so that its calls share a batch. */
  private flushSoon(): void {
    if (this.flushing) return;
    this.flushing = true;
    setImmediate(() => {
      this.flushing = false;
      this.flush();
    });
  }

  private resume(): void {
    this.pause = undefined;
    this.flush();
  }

  private flush(): void {
    if (this.isClosed || this.pause !== undefined) return;
    if (this.session === null && this.queue.length > 0) this.attempts.tryAgain();
    const { session } = this;
    while (session !== null && session.isWritable && this.queue.length > 0) {
      const calls = this.takeBatch();
      const sentAt = performance.now();
      for (const call of calls) {
        call.session = session;
        call.sentAt = sentAt;
        this.pending.set(call.id, call);
      }
      this.counters.pieces++;
      this.counters.calls += calls.length;
      session.write(calls.map(({ message }) => message));
    }
  }

  private takeBatch(): OutgoingCall[] {
    const { queue } = this;
    let count = 0;
    let characters = 0;
    while (count < queue.length && count < BATCH_CALLS_MAX && characters < BATCH_CHARACTERS_MAX) {
      characters += (queue[count] as OutgoingCall).characters;
      count++;
    }
    return queue.splice(0, count);
  }

  private newSession(): RpcSession {
    this.counters.sessions++;
    const session: RpcSession = new RpcSession(this.options, {
      onWritable: () => {
        if (this.attempts.has(session)) {
          this.session = session;
          this.attempts.end(session);
        }
        if (session === this.session) this.flush();
      },
      onMessage: (message) => this.onMessage(session, message),
      onClosing: () => this.leave(session),
      onEnd: (reason, undelivered) => {
        const wasAttempt = this.attempts.has(session);
        const wasCurrent = session === this.session;
        this.leave(session);
        this.retired.delete(session);
        if (wasAttempt) {
          this.attempts.end();
          this.pause = setTimeout(() => this.resume(), RECONNECT_MS);
        }
        this.failPending(session, reason, undelivered);
        // Queued calls have certainly not arrived, as no session opened for them.
        if (wasAttempt || (wasCurrent && undelivered)) this.failQueued(reason, () => true);
      },
    });
    return session;
  }

  private leave(session: RpcSession): void {
    if (session !== this.session) return;
    this.session = null;
    this.retired.add(session);
    if (this.queue.length > 0) this.flushSoon();
  }

  private onMessage(session: RpcSession, message: Message): void {
    const reply = this.read(message);
    if (reply === null) return;
    if (reply.id === null) {
      // The peer could not read a message, and does not say which one.
      session.drop(reply.answer.kind === "failed" ? reply.answer.reason : "a reply without an id");
      return;
    }
    if (reply.id === STOPPING_ID) return session.retire("the peer is stopping");
    const call = this.pending.get(reply.id);
    if (call === undefined || call.session !== session) return;
    this.pending.take(reply.id);
    session.roundTripMs = Math.min(session.roundTripMs, session.heardAt - call.sentAt);
    call.traffic.receivedBytes += bytesOf(message);
    this.finish(call, reply.answer);
  }

  /**
   * Each turn of the event loop runs its due timers, and only then reads the sockets. So after a pause
   * of the whole process, a sweep would give up on answers that have long arrived. One timer does not
   * help: after a second pause, or a busy turn, it is due as the next turn begins. The time is taken
   * first, as further pauses can come.
   */
  private sweepSoon(): void {
    const now = performance.now();
    this.sweeper = setTimeout(() => this.sweepAfter(READ_TURNS, now), READ_MS);
  }

  /** While a call seems late, its answer gets up to so many further turns to be read. */
  private sweepAfter(turns: number, now: number): void {
    const seemsLate = [...this.pending.entries()].some(([, { deadline }]) => deadline <= now);
    if (turns === 0 || !seemsLate) return this.sweep(now);
    this.sweeper = setTimeout(() => this.sweepAfter(turns - 1, now));
  }

  /** Fails late calls. It is coarse, because callers have timers of their own. */
  private sweep(now: number): void {
    const { slowStep } = this.attempts;
    const reason = slowStep === null
      ? "the peer could not be reached in time"
      : STILL_CONNECTING + slowStep;
    this.failQueued(reason, (call) => call.deadline <= now);
    this.sweepPending(now);
    this.flush();
    const isIdle = this.isClosed || this.queue.length + this.pending.size === 0;
    this.sweeper = isIdle ? undefined : setTimeout(() => this.sweepSoon(), SWEEP_MS);
  }

  private sweepPending(now: number): void {
    const waitedFor = new Set<RpcSession | null>();
    for (const [id, call] of [...this.pending.entries()]) {
      const { session, sentAt, deadline } = call;
      if (deadline <= now) {
        this.pending.take(id);
        this.fail(call, "the peer did not answer in time", false);
        continue;
      }
      waitedFor.add(session);
      if (session === null || session !== this.session || session.heardAt >= sentAt) continue;
      if (now - sentAt > SILENCE_MS + 2 * session.roundTripMs) session.retire();
    }
    for (const session of [...this.retired]) {
      if (!waitedFor.has(session)) session.drop("the connection is no longer used");
    }
  }

  private failPending(session: RpcSession, reason: string, undelivered: boolean): void {
    for (const [id, call] of [...this.pending.entries()]) {
      if (call.session !== session) continue;
      this.pending.take(id);
      this.fail(call, reason, undelivered);
    }
  }

  private failQueued(reason: string, mustFail: (call: OutgoingCall) => boolean): void {
    const failed = this.queue.filter(mustFail);
    if (failed.length === 0) return;
    this.queue = this.queue.filter((call) => !mustFail(call));
    for (const call of failed) this.fail(call, reason, true);
  }

  private fail(call: OutgoingCall, reason: string, undelivered: boolean): void {
    this.finish(call, { kind: "failed", reason, undelivered });
  }

  private finish(call: OutgoingCall, answer: CallAnswer): void {
    this.characters -= call.characters;
    call.answer(answer);
  }
}
