/**
 * Carries the calls from this node to one peer.
 *
 * Calls are messages in one long HTTP request, a *session*, and their answers come back in any
 * order. The calls made in one turn of the event loop are written as one batch, which makes them
 * cheap: a single call costs 84 µs of CPU time, and each of 30 only 5 µs. But while calls come one
 * at a time, each is written at once, which makes a single client's get a tenth faster.
 *
 * When a session is silent for too long, the next calls use a new one: after a network partition,
 * an old session needs 1.5 s to recover, and a new one opens in 2 ms. While a peer is frozen, no
 * new session opens. Calls to it then fail as *undelivered*, so a write can be sent to another
 * node.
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
  /** The session on which the call was written. Null while the call is still queued. */
  session: RpcSession | null = null;
  sentAt = 0;

  /**
   * `id` must be unique on its link. `deadline` is the `performance.now()` at which the caller
   * stops waiting. The bytes of the peer's answer are added to `traffic`.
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

/** Parses one reply, or returns null. `id` names the call that it answers, if the reply says. */
type ReplyReader = (
  message: Message,
) => { readonly id: number | null; readonly answer: CallAnswer } | null;

/**
 * The most calls in one batch. A batch also ends with the call that reaches the character limit.
 */
const BATCH_CALLS_MAX = 256;
const BATCH_CHARACTERS_MAX = 262_144;
/**
 * The most calls, and their total characters, that may be queued or unanswered for one peer.
 * Further calls fail at once as *undelivered*. A lone call is accepted whatever its length.
 */
const CALLS_MAX = 50_000;
const CHARACTERS_MAX = 128 * 1_048_576;
/** A session with pending calls is replaced if it is silent for this long plus two round trips. */
const SILENCE_MS = 1_000;
const SWEEP_MS = 100;
/**
 * How long a sweep for late calls is delayed, so that answers which have arrived are read first.
 */
const READ_MS = 10;
/** The extra turns that a late call's answer gets. Deno may not read sockets between two timers. */
const READ_TURNS = 10;
/** After a failed attempt to connect, calls wait this long and then share the next attempt. */
const RECONNECT_MS = 10;

export class PeerLink {
  /** The open session that takes new calls, or null if there is none. */
  private session: RpcSession | null = null;
  private readonly attempts = new Attempts(() => this.newSession());
  private queue: OutgoingCall[] = [];
  /** The total characters of all calls that are queued or waiting for an answer. */
  private characters = 0;
  /** Calls that were written and have no answer yet. */
  private readonly pending = new IdTable<OutgoingCall>();
  /** Old sessions that take no new calls, but may still deliver answers. */
  private readonly retired = new Set<RpcSession>();
  private flushing = false;
  /** True if no other call was queued or pending when the last call was made. */
  private wasLastCallAlone = false;
  private sweeper: ReturnType<typeof setTimeout> | undefined;
  private pause: ReturnType<typeof setTimeout> | undefined;
  private isClosed = false;
  /** How often the credentials have changed. */
  private renewals = 0;
  /** Counters for `/metrics`: calls sent, batches written (`pieces`), and sessions opened. */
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

  /**
   * Switches to a new session for further calls, because the credentials have changed. Calls
   * already sent still get their answers.
   */
  renew(): void {
    this.renewals++;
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

  /**
   * Writes the queue at the end of this turn of the event loop, so that its calls share a batch.
   */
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
    const { renewals } = this;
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
      onEnd: (cause, undelivered) => {
        // A late refusal of the old credentials must not pass for a refusal of the new ones.
        const reason = renewals === this.renewals
          ? cause
          : "the credentials changed during the call";
        const wasAttempt = this.attempts.has(session);
        const wasCurrent = session === this.session;
        this.leave(session);
        this.retired.delete(session);
        if (wasAttempt) {
          this.attempts.end();
          this.pause = setTimeout(() => this.resume(), RECONNECT_MS);
        }
        this.failPending(session, reason, undelivered);
        // Queued calls were never written, so they fail as certainly undelivered.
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
      // The peer could not parse a message and cannot say which, so the whole session is dropped.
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
   * Schedules a sweep for late calls, but lets the sockets be read first.
   *
   * Each turn of the event loop runs its due timers before it reads sockets. So after the whole
   * process was paused, an immediate sweep would fail calls whose answers arrived long ago. One
   * extra timer is not enough: after a second pause or a busy turn, it too is due as the next turn
   * begins. The sweep uses the time from before these waits, because further pauses can come.
   */
  private sweepSoon(): void {
    const now = performance.now();
    this.sweeper = setTimeout(() => this.sweepAfter(READ_TURNS, now), READ_MS);
  }

  /** Sweeps, but while a call seems late, first waits up to `turns` turns for its answer. */
  private sweepAfter(turns: number, now: number): void {
    const seemsLate = [...this.pending.entries()].some(([, { deadline }]) => deadline <= now);
    if (turns === 0 || !seemsLate) return this.sweep(now);
    this.sweeper = setTimeout(() => this.sweepAfter(turns - 1, now));
  }

  /**
   * Fails the calls whose deadlines have passed. It can be coarse, as callers have their own
   * timers.
   */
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
