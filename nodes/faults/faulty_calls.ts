/**
 * Injects network faults between a replica and its peers. It adds the latency of `--latency` and
 * `/faults`, and it loses, holds back or duplicates messages as `--loss` and `/faults` ask.
 *
 * Latency follows the WARS model of PBS (VLDB 2012, section 4.1): W delays a write, A its
 * acknowledgement, R a read and S its response. Each message's delay is drawn when it is sent,
 * independently of others that share a connection with it.
 */
import { PEER_METHODS } from "../../lib/dynamo/peer_methods.ts";
import { refusal } from "../../lib/dynamo/types/errors.ts";
import type { Member, NodeId } from "../../lib/dynamo/types/ids.ts";
import type { PeerReply, PeerRequest } from "../../lib/dynamo/types/peer_messages.ts";
import { legDelayMs, type Legs } from "../../lib/random/latency.ts";
import type { FloatSource } from "../../lib/random/seeded.ts";
import type { InTransit } from "../../lib/faults/link_rules.ts";
import type { CallAnswer, PeerCaller } from "../rpc/peer_caller.ts";
import { DelayLine } from "./delay_line.ts";
import type { Faults } from "./faults.ts";
import type { ZoneLatency } from "../../lib/random/zone_latency.ts";

type PeerHandler = (
  from: NodeId,
  request: PeerRequest,
  answer: (reply: PeerReply) => void,
) => void;

interface FaultyCallerOptions {
  readonly inner: PeerCaller;
  readonly self: NodeId;
  /** Returns the member with this id, or null if there is none. */
  readonly memberOf: (id: NodeId) => Member | null;
  /** The latency that `--latency` injects for each kind of message. Default: none. */
  readonly legs?: Legs | undefined;
  /** Latencies between pairs of zones. For the pairs that it names, it replaces `legs`. */
  readonly zones?: ZoneLatency | undefined;
  /** The share of messages that `--loss` drops, in addition to `faults`. Default: 0. */
  readonly loss?: number | undefined;
  /** The faults set at `/faults`. Null if the node was started without `--allow-faults`. */
  readonly faults: Faults | null;
  /** The random source from which losses and delays are drawn. */
  readonly random: FloatSource;
}

export class FaultyCaller implements PeerCaller {
  private readonly delays = new DelayLine();

  constructor(private readonly options: FaultyCallerOptions) {
    if ((options.legs ?? options.zones) !== undefined) this.delays.start();
  }

  call(
    to: NodeId,
    request: PeerRequest,
    timeoutMs: number,
    answer: (answer: CallAnswer) => void,
  ): void {
    const { inner, self } = this.options;
    const [there, back] = PEER_METHODS[request.method].legs;
    // A refused answer is silently lost: only its sender, the peer, would learn of the refusal.
    const bringBack = (outcome: CallAnswer) =>
      this.travel(
        { from: to, to: self, leg: back, content: outcome },
        () => {},
        () => answer(outcome),
      );
    if (this.isPlain) {
      // Check again on the way back, as faults may have begun. A local failure is never delayed.
      inner.call(to, request, timeoutMs, (outcome) => {
        if (this.isPlain || outcome.kind === "failed") answer(outcome);
        else bringBack(outcome);
      });
      return;
    }
    const deadline = performance.now() + timeoutMs;
    // Report a refusal in a microtask, because `answer` must not run before `call` returns.
    const refuse = () =>
      queueMicrotask(() =>
        answer({ kind: "failed", reason: "no route to host", undelivered: true })
      );
    this.travel({ from: self, to, leg: there, content: request }, refuse, (copyAfterMs) => {
      inner.call(to, request, deadline - performance.now(), (outcome) => {
        if (outcome.kind === "failed") return answer(outcome);
        // Send a duplicate only after the original was answered. Otherwise the duplicate could
        // execute a call that the caller was told is undelivered.
        if (copyAfterMs !== null) this.sendCopy(to, request, timeoutMs, copyAfterMs);
        bringBack(outcome);
      });
    });
  }

  /** The number of messages that are being delayed at the moment. */
  get messagesDelayed(): number {
    return this.delays.length;
  }

  close(): void {
    this.delays.close();
  }

  /** True if no latency, loss or other fault is injected at the moment. */
  private get isPlain(): boolean {
    const { legs, zones, loss = 0, faults } = this.options;
    return (legs ?? zones) === undefined && loss === 0 && (faults?.isNone ?? true);
  }

  /**
   * Applies loss, faults and latency to one message, and calls `arrive` unless the message is lost.
   */
  private travel(
    message: InTransit,
    refuse: () => void,
    arrive: (copyAfterMs: number | null) => void,
  ): void {
    const { loss = 0, random } = this.options;
    if (loss > 0 && random.float() < loss) return;
    const deliver = (laterMs: number, copyAfterMs: number | null) =>
      this.delays.after(laterMs + this.latencyMs(message), () => arrive(copyAfterMs));
    const { faults } = this.options;
    if (faults === null) deliver(0, null);
    else faults.judge(message, { deliver, refuse });
  }

  /** Sends a duplicate of a call after a delay, and ignores the duplicate's answer. */
  private sendCopy(to: NodeId, request: PeerRequest, timeoutMs: number, afterMs: number): void {
    const { inner } = this.options;
    this.delays.after(afterMs, () => inner.call(to, request, timeoutMs, () => {}));
  }

  private latencyMs({ from, to, leg }: InTransit): number {
    const { legs, zones, faults, memberOf, random } = this.options;
    // Zones are looked up for each message, because a joining node has none at its first call.
    const here = memberOf(from)?.zone;
    const there = memberOf(to)?.zone;
    const drawnMs = (of: Legs | null | undefined): number =>
      of ? legDelayMs(of, leg, random, here !== undefined && here === there) : 0;
    return (zones?.between(here, there)?.sample(random) ?? drawnMs(legs)) + drawnMs(faults?.legs);
  }
}

/**
 * Injects faults into the calls that this node receives. A call that a partition blocks is lost:
 * its caller gets no answer, not a refusal. Answers are delayed if the node's bandwidth is limited.
 */
export class FaultyListener {
  private readonly delays = new DelayLine();

  /** `patienceMs` is the longest time that a caller waits for an answer. */
  constructor(
    private readonly self: NodeId,
    private readonly faults: Faults,
    private readonly inner: PeerHandler,
    private readonly patienceMs: number,
  ) {}

  readonly handle: PeerHandler = (from, request, answer) => {
    if (this.faults.isNone) return this.inner(from, request, answer);
    const [leg, back] = PEER_METHODS[request.method].legs;
    // A lost call still gets an error in the end, because the RPC server counts it until it is
    // answered. The error is delayed until the caller has stopped waiting.
    const error = refusal("overloaded", "the call was lost by a fault set at /faults");
    const endLater = () =>
      this.delays.after(this.patienceMs, () => answer({ status: "error", error }));
    const sendBack = (reply: PeerReply): void =>
      this.faults.judgeAnswer(
        { from: this.self, to: from, leg: back, content: reply },
        {
          deliver: (laterMs) => this.delays.after(laterMs, () => answer(reply)),
          refuse: endLater,
          lose: endLater,
        },
      );
    this.faults.judgeIncoming(
      { from, to: this.self, leg, content: request },
      { deliver: () => this.inner(from, request, sendBack), refuse: endLater, lose: endLater },
    );
  };

  close(): void {
    this.delays.close();
  }
}
