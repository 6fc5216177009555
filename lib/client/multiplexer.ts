/**
 * Sends the calls that wait for one node together, with `POST /kv`. Each call gets what its own request
 * would have got: a reply, or the reason why there is none. So the dispatcher, which decides about
 * failover and outcomes, treats both alike.
 */
import { BATCH_PATH, BATCH_TYPE, RUNNING_LINES_MAX } from "../node_api/batch_limits.ts";
import { fitsBatch, lineOf, replyReader } from "./batch_lines.ts";
import type { ClientHost } from "./host.ts";
import { aborted, hasLines, type NodeRequest, timedOut } from "./http.ts";
import {
  badAnswer,
  isPassingStatus,
  type Refusal,
  refusalOf,
  refused,
  type Reply,
} from "./results.ts";

type Answer = { readonly reply: Reply } | Refusal;

interface Call {
  readonly key: string;
  readonly request: NodeRequest;
  readonly endMs: number;
  readonly resolve: (answer: Answer | Promise<Answer>) => void;
}

/** With so many requests under way, calls gather until one of them ends, for at most {@link GATHER_MS}. */
const PROMPT_REQUESTS = 2;
const GATHER_MS = 1;
/** Calls that a program makes at once arrive here up to so many microtasks apart. */
const MICROTASKS = 8;
/** A node of an earlier release may have been upgraded after this time. */
const SINGLE_MS = 60_000;

/** Whether this answer to a batch refuses the route, and not the calls. */
export function lacksBatches(reply: Omit<Reply, "bytes">): boolean {
  const { status } = reply;
  const isFailure = status >= 500 && status !== 501;
  return !(hasLines(reply) || status === 401 || isFailure || isPassingStatus(status));
}

export class Multiplexer {
  private gathered: Call[] = [];
  private stopGathering: (() => void) | null = null;
  private underWay = 0;
  private singleUntilMs = -Infinity;

  constructor(private readonly host: ClientHost, private readonly node: string) {}

  /** Whether a further call would join others. */
  get isGathering(): boolean {
    return this.gathered.length > 0;
  }

  /** Like `ClientHost.send`, for a request to `/kv/{key}`. */
  send(key: string, request: NodeRequest): Promise<Answer> {
    const nowMs = this.host.nowMs();
    if (nowMs < this.singleUntilMs || !fitsBatch(request)) return this.host.send(request);
    return new Promise((resolve) => {
      const size = this.gathered.push({ key, request, endMs: nowMs + request.timeoutMs, resolve });
      // A further line would wait in the node for an earlier one, while its time runs out.
      if (size === RUNNING_LINES_MAX) this.flush();
      else if (size === 1) void this.flushSoon();
    });
  }

  private async flushSoon(): Promise<void> {
    for (let i = 0; i < MICROTASKS; i++) await null;
    if (this.underWay < PROMPT_REQUESTS) this.flush();
    else if (this.isGathering) {
      this.stopGathering ??= this.host.after(GATHER_MS, () => this.flush());
    }
  }

  private flush(): void {
    this.stopGathering?.();
    this.stopGathering = null;
    const calls: Call[] = [];
    const nowMs = this.host.nowMs();
    for (const call of this.gathered.splice(0)) {
      if (call.request.signal?.aborted || call.endMs <= nowMs) call.resolve(this.sendAlone(call));
      else calls.push(call);
    }
    const [first] = calls;
    if (first === undefined) return;
    this.underWay++;
    const sent = calls.length === 1
      ? this.sendAlone(first).then(first.resolve)
      : this.sendBatch(calls);
    // A simulated host rejects an address outside its cluster.
    sent.catch((error) => calls.forEach(({ resolve }) => resolve(Promise.reject(error)))).then(
      () => {
        this.underWay--;
        if (this.isGathering) void this.flushSoon();
      },
    );
  }

  private sendAlone({ request, endMs }: Call): Promise<Answer> {
    const timeoutMs = endMs - this.host.nowMs();
    if (timeoutMs <= 0) return Promise.resolve(timedOut(this.node, request.timeoutMs, false));
    return this.host.send({ ...request, timeoutMs });
  }

  private async sendBatch(calls: readonly Call[]): Promise<void> {
    const { host, node } = this;
    const open = new OpenCalls(host, node, calls);
    const text = calls.map(({ key, request }, id) => lineOf(id, key, request)).join("");
    const answer = await host.send({
      method: "POST",
      url: node + BATCH_PATH,
      headers: { "content-type": BATCH_TYPE },
      body: new TextEncoder().encode(text),
      secret: calls[0]?.request.secret,
      timeoutMs: Math.max(...calls.map(({ endMs }) => endMs)) - host.nowMs(),
      signal: open.abandoned.signal,
      onLines: replyReader((id, reply) => open.end(id, { reply })),
    }).finally(() => open.stopWatching());
    for (const call of open.unanswered) {
      call.resolve("reply" in answer ? this.withoutLine(call, answer.reply) : answer);
    }
  }

  /** What becomes of a call if the reply to its batch has no line for it. */
  private withoutLine(call: Call, reply: Reply): Answer | Promise<Answer> {
    // A proxy may pass a broken answer on as if it were whole.
    if (hasLines(reply)) {
      return refused("unreachable", `${this.node}: the answer ended early`, false);
    }
    if (!lacksBatches(reply)) return { reply };
    // Only a node's own refusal shows that nothing was written, so each further try
    // through a proxy would leave writes indeterminate.
    const { definite } = refusalOf(reply);
    this.singleUntilMs = definite ? this.host.nowMs() + SINGLE_MS : Infinity;
    if (definite || call.request.method === "GET") return this.sendAlone(call);
    return reply.status === 200 ? badAnswer(`POST ${BATCH_PATH} has no lines`) : { reply };
  }
}

/** The calls of a batch that is sent. Each ends by its own time limit and its own signal. */
class OpenCalls {
  /** Aborted when no call waits any more, although the node still owes answers. */
  readonly abandoned = new AbortController();
  private readonly open = new Map<number, { readonly call: Call; readonly stop: () => void }>();
  private hasGivenUp = false;

  constructor(host: ClientHost, node: string, calls: readonly Call[]) {
    const nowMs = host.nowMs();
    calls.forEach((call, id) => {
      const { signal, timeoutMs } = call.request;
      const abort = (): void => this.end(id, aborted(true));
      const late = (): void => this.end(id, timedOut(node, timeoutMs, true));
      const stopTimer = host.after(call.endMs - nowMs, late, true);
      signal?.addEventListener("abort", abort);
      const stop = (): void => {
        stopTimer();
        signal?.removeEventListener("abort", abort);
      };
      this.open.set(id, { call, stop });
    });
  }

  get unanswered(): Call[] {
    return Array.from(this.open.values(), ({ call }) => call);
  }

  end(id: number, answer: Answer): void {
    const watched = this.open.get(id);
    if (watched === undefined) return;
    this.open.delete(id);
    watched.stop();
    watched.call.resolve(answer);
    this.hasGivenUp ||= "error" in answer;
    if (this.hasGivenUp && this.open.size === 0) this.abandoned.abort();
  }

  stopWatching(): void {
    for (const { stop } of this.open.values()) stop();
  }
}
