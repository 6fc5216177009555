/**
 * The injected network between a replica and its peers. It adds latency (`--latency` and that of
 * `/faults`), and it loses, holds back or duplicates messages as `--loss` and `/faults` ask.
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
  /** The member with this id; null if there is none. */
  readonly memberOf: (id: NodeId) => Member | null;
  /** Injected latency; none when left out. */
  readonly legs?: Legs | undefined;
  /** In place of `legs`, between the zones that it names. */
  readonly zones?: ZoneLatency | undefined;
  /** The share of messages that are lost, whatever `faults` says; none when left out. */
  readonly loss?: number | undefined;
  /** Null: the node was started without `--allow-faults`. */
  readonly faults: Faults | null;
  /** Losses and delays are drawn from it. */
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
    // When an answer is refused, only its sender learns of it, so the caller hears nothing.
    const bringBack = (outcome: CallAnswer) =>
      this.travel(
        { from: to, to: self, leg: back, content: outcome },
        () => {},
        () => answer(outcome),
      );
    if (this.isPlain) {
      // Faults can begin before the answer comes. A failure is not a message, so nothing delays it.
      inner.call(to, request, timeoutMs, (outcome) => {
        if (this.isPlain || outcome.kind === "failed") answer(outcome);
        else bringBack(outcome);
      });
      return;
    }
    const deadline = performance.now() + timeoutMs;
    // The caller learns of a refusal at once, but only after this function has returned.
    const refuse = () =>
      queueMicrotask(() =>
        answer({ kind: "failed", reason: "no route to host", undelivered: true })
      );
    this.travel({ from: self, to, leg: there, content: request }, refuse, (copyAfterMs) => {
      inner.call(to, request, deadline - performance.now(), (outcome) => {
        if (outcome.kind === "failed") return answer(outcome);
        // Not earlier: a copy must never execute a call that the caller was told is undelivered.
        if (copyAfterMs !== null) this.sendCopy(to, request, timeoutMs, copyAfterMs);
        bringBack(outcome);
      });
    });
  }

  /** Messages that are being delayed. */
  get messagesDelayed(): number {
    return this.delays.length;
  }

  close(): void {
    this.delays.close();
  }

  /** No message is lost or delayed at the moment. */
  private get isPlain(): boolean {
    const { legs, zones, loss = 0, faults } = this.options;
    return (legs ?? zones) === undefined && loss === 0 && (faults?.isNone ?? true);
  }

  /** `arrive` is not called for a message that is lost. */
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

  /** The answer to a copy is ignored. */
  private sendCopy(to: NodeId, request: PeerRequest, timeoutMs: number, afterMs: number): void {
    const { inner } = this.options;
    this.delays.after(afterMs, () => inner.call(to, request, timeoutMs, () => {}));
  }

  private latencyMs({ from, to, leg }: InTransit): number {
    const { legs, zones, faults, memberOf, random } = this.options;
    // Looked up for every message: a joining node has no zone at its first call.
    const [here, there] = [memberOf(from)?.zone, memberOf(to)?.zone];
    const drawnMs = (of: Legs | null | undefined): number =>
      of ? legDelayMs(of, leg, random, here !== undefined && here === there) : 0;
    return (zones?.between(here, there)?.sample(random) ?? drawnMs(legs)) + drawnMs(faults?.legs);
  }
}

/**
 * Loses peers' calls that a partition keeps out: their callers get no answer, not a refusal. Answers
 * wait for their link if the node's bandwidth is limited.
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
    // The transport counts a call until it is answered. By then its caller has stopped waiting.
    const error = refusal("overloaded", "the call was lost by a fault set at /faults");
    const endLater = () =>
      this.delays.after(this.patienceMs, () => answer({ status: "error", error }));
    const sendBack = (reply: PeerReply): void =>
      this.faults.judgeAnswer({ from: this.self, to: from, leg: back, content: reply }, {
        deliver: (laterMs) => this.delays.after(laterMs, () => answer(reply)),
        refuse: endLater,
        lose: endLater,
      });
    this.faults.judgeIncoming({ from, to: this.self, leg, content: request }, {
      deliver: () => this.inner(from, request, sendBack),
      refuse: endLater,
      lose: endLater,
    });
  };

  close(): void {
    this.delays.close();
  }
}
