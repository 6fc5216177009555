/**
 * Sends concurrent calls to one node together, as a batch (`POST /kv`).
 *
 * Each call gets what a request of its own would have got: a reply, or the reason why none came. So
 * the dispatcher, which decides on failover and outcomes, need not know about batches.
 */
import { BATCH_PATH, BATCH_TYPE, RUNNING_LINES_MAX } from "../node_api/batch_limits.ts";
import { fitsBatch, lineOf, replyReader } from "./batch_lines.ts";
import type { ClientHost } from "./host.ts";
import { aborted, hasLines, type NodeRequest, timedOut } from "./http.ts";
import {
  badAnswer,
  isTransientStatus,
  type Refusal,
  refusalOf,
  refused,
  type Reply,
} from "./results.ts";

type CallResult = { readonly reply: Reply } | Refusal;

/**
 * Up to this many concurrent requests are sent without delay. Further calls are collected until one
 * of those requests ends, but for at most {@link GATHER_MS}.
 */
const UNDELAYED_REQUESTS_MAX = 2;
const GATHER_MS = 1;
/** The most calls in flight to one node. More wait here; in the node they would only time out. */
const CALLS_UNDER_WAY_MAX = 512;
/** How many microtasks to wait before sending. Calls made together arrive up to this far apart. */
const MICROTASKS = 8;

/** True if the answer to a batch shows that `POST /kv` itself is not supported there. */
export function lacksBatches(reply: Omit<Reply, "bytes">): boolean {
  const { status } = reply;
  const isFailure = status >= 500 && status !== 501;
  return !(hasLines(reply) || status === 401 || isFailure || isTransientStatus(status));
}

export class Multiplexer {
  private readonly gathered = new Set<Call>();
  private stopGathering: (() => void) | null = null;
  private requestsUnderWay = 0;
  private readonly underWay = new Set<Call>();
  /** False once a batch has been refused, as behind a proxy that does not pass batches on. */
  private takesBatches = true;

  constructor(private readonly host: ClientHost, private readonly node: string) {}

  /** True if a partly filled batch is waiting, which a further call would join. */
  get isGathering(): boolean {
    return this.gathered.size % RUNNING_LINES_MAX > 0;
  }

  /** Sends a request to `/kv/{key}` like `ClientHost.send`, but in a batch if possible. */
  send(key: string, request: NodeRequest): Promise<CallResult> {
    const { host, node, gathered } = this;
    // A call whose timeout is NaN goes alone too, or NaN would become the whole batch's timeout.
    const isOver = request.signal?.aborted || !(request.timeoutMs > 0);
    if (isOver || !this.takesBatches || !fitsBatch(request)) return host.send(request);
    return new Promise((resolve) => {
      const call = new Call(host, node, key, request, resolve);
      call.onGiveUp = () => gathered.delete(call);
      gathered.add(call);
      if (gathered.size === RUNNING_LINES_MAX) this.flush();
      else if (gathered.size === 1) void this.flushSoon();
    });
  }

  private async flushSoon(): Promise<void> {
    for (let i = 0; i < MICROTASKS; i++) await null;
    const { size } = this.gathered;
    if (this.requestsUnderWay < UNDELAYED_REQUESTS_MAX || size >= RUNNING_LINES_MAX) this.flush();
    else if (size > 0) this.stopGathering ??= this.host.after(GATHER_MS, () => this.flush());
  }

  private flush(): void {
    this.stopGathering?.();
    this.stopGathering = null;
    // A batch has no more lines than a node runs at once. Others would queue and lose time.
    const callsMax = this.takesBatches ? RUNNING_LINES_MAX : 1;
    const nowMs = this.host.nowMs();
    while (this.gathered.size > 0 && this.underWay.size + callsMax <= CALLS_UNDER_WAY_MAX) {
      const calls: Call[] = [];
      for (const call of this.gathered) {
        this.gathered.delete(call);
        // Leave a nearly expired call to its timer. It then fails instead of being indeterminate.
        if (call.endMs - nowMs < call.request.timeoutMs / 10) continue;
        calls.push(call);
        if (calls.length === callsMax) break;
      }
      if (calls.length > 0) void this.sendTogether(calls);
    }
  }

  private async sendTogether(calls: readonly Call[]): Promise<void> {
    this.requestsUnderWay++;
    for (const call of calls) this.underWay.add(call);
    try {
      await (calls.length === 1 ? this.sendAlone(calls[0] as Call) : this.sendBatch(calls));
    } catch (error) {
      // A simulated host rejects addresses outside its cluster. Pass that error to each call of the
      // batch. A call that was sent alone already has it.
      if (calls.length > 1) {
        for (const call of calls) call.end(Promise.reject(error));
      }
    }
    this.requestsUnderWay--;
    for (const call of calls) this.underWay.delete(call);
    if (this.gathered.size > 0) void this.flushSoon();
  }

  private async sendAlone(call: Call): Promise<void> {
    const { request, endMs } = call;
    const timeoutMs = endMs - this.host.nowMs();
    if (timeoutMs <= 0) return call.end(timedOut(this.node, request.timeoutMs, false));
    const answer = this.host.send({ ...request, timeoutMs });
    call.end(answer);
    await answer;
  }

  private async sendBatch(calls: readonly Call[]): Promise<void> {
    const { host, node } = this;
    const open = new Map(calls.entries());
    const abandoned = new AbortController();
    let hasGivenUp = false;
    // Removes a call from the batch. If a call gave up and none still waits, abort the request.
    const leave = (id: number, isAnswered: boolean): void => {
      open.delete(id);
      this.underWay.delete(calls[id] as Call);
      // There is now just enough room for another full batch.
      if (this.underWay.size === CALLS_UNDER_WAY_MAX - RUNNING_LINES_MAX) void this.flushSoon();
      hasGivenUp ||= !isAnswered;
      if (hasGivenUp && open.size === 0) abandoned.abort();
    };
    let text = "";
    for (const [id, call] of open) {
      call.isSent = true;
      call.onGiveUp = () => leave(id, false);
      text += lineOf(id, call.key, call.request);
    }
    const answer = await host.send({
      method: "POST",
      url: node + BATCH_PATH,
      headers: { "content-type": BATCH_TYPE },
      body: new TextEncoder().encode(text),
      secret: calls[0]?.request.secret,
      timeoutMs: Math.max(1, Math.max(...calls.map(({ endMs }) => endMs)) - host.nowMs()),
      signal: abandoned.signal,
      onLines: replyReader((id, reply) => {
        open.get(id)?.end({ reply });
        leave(id, true);
      }),
    });
    await Promise.all(Array.from(open.values(), (call) => {
      const ending = "reply" in answer ? this.withoutLine(call, answer.reply) : answer;
      return ending === "again" ? this.sendAlone(call) : call.end(ending);
    }));
  }

  /**
   * Returns the result of a call that got no line in its batch's reply, or "again" to resend it.
   */
  private withoutLine(call: Call, reply: Reply): CallResult | "again" {
    // The answer was cut short. A proxy may pass a broken answer on as if it were complete.
    if (hasLines(reply)) {
      return refused("unreachable", `${this.node}: the answer ended early`, false);
    }
    if (!lacksBatches(reply)) return { reply };
    // Never try a batch again, because each try could make its writes indeterminate: only a node's
    // own refusal proves that nothing was written.
    this.takesBatches = false;
    if (refusalOf(reply).definite || call.request.method === "GET") return "again";
    return reply.status === 200 ? badAnswer(`POST ${BATCH_PATH} has no lines`) : { reply };
  }
}

/** One call. It keeps its own time limit and signal, both while queued and inside a batch. */
class Call {
  readonly endMs: number;
  isSent = false;
  onGiveUp: () => void = () => {};
  private readonly stopTimer: () => void;
  private readonly abort = (): void => this.giveUp(aborted(this.isSent));

  constructor(
    host: ClientHost,
    node: string,
    readonly key: string,
    readonly request: NodeRequest,
    private readonly resolve: (answer: CallResult | Promise<CallResult>) => void,
  ) {
    const { timeoutMs, signal } = request;
    this.endMs = host.nowMs() + timeoutMs;
    this.stopTimer = host.after(
      timeoutMs,
      () => this.giveUp(timedOut(node, timeoutMs, this.isSent)),
      true,
    );
    signal?.addEventListener("abort", this.abort);
  }

  end(answer: CallResult | Promise<CallResult>): void {
    this.stopTimer();
    this.request.signal?.removeEventListener("abort", this.abort);
    this.resolve(answer);
  }

  private giveUp(why: Refusal): void {
    this.end(why);
    this.onGiveUp();
  }
}
