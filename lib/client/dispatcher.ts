/**
 * Brings a request to a node that serves it. If one does not, the next is asked. A write is repeated
 * only if the first attempt certainly did not arrive, because a write that arrives twice would leave two
 * versions; or if the caller says that this does no harm.
 */
import type { CoordinatorChoice } from "../dynamo/types/config.ts";
import { STOP_MS_MAX, STOPPING_HEADER } from "../node_api/stopping.ts";
import type { FloatSource } from "../random/seeded.ts";
import type { Deadline, Timing } from "./deadline.ts";
import type { NodeRequest } from "./http.ts";
import { Multiplexer } from "./multiplexer.ts";
import { isProxyFailure, jsonOf, type Refusal, refusalOf, refused, type Reply } from "./results.ts";
import { RingView } from "./ring_view.ts";
import { NodeSelection } from "./routing.ts";
import { mayServeElsewhere } from "../dynamo/types/errors.ts";

interface DispatcherOptions extends Timing {
  readonly nodes: readonly string[];
  readonly random: FloatSource;
  readonly coordinator: CoordinatorChoice;
  /** Null: the client does not use the ring. */
  readonly ringMaxAgeMs: number | null;
  /** False: each node is asked once, and there are no pauses. */
  readonly retries: boolean;
  readonly multiplex: boolean;
}

interface KeyRequest extends Pick<NodeRequest, "method" | "headers" | "body" | "secret"> {
  /** Null for a listing, which any node serves equally well. */
  readonly key: string | null;
  readonly path: string;
  readonly mayRepeat: boolean;
}

export type Asked =
  & { readonly tried: readonly string[] }
  & ({ readonly reply: Reply; readonly node: string } | { readonly refusal: Refusal });

/** Further tries after a node has said that it is busy. More would add to an overload. */
const RETRIES_MAX = 2;
const BUSY = ["overloaded", "not-ready"];
/** The first pause is Retry-After plus up to this much, so that clients do not return together. */
const JITTER_MS = 250;
/** With less time than this, another try would only turn a clear error into a timeout. */
const TRY_MS_MIN = 100;
/** A probe runs beside the calls, so it can delay the end of a program by this much. */
const PROBE_TIMEOUT_MS = 1_000;
/** Errors that show that the client's ring is out of date. */
const MOVED = ["wrong-owner", "removed"];
/** Refusals of the request itself, which an earlier copy of it has met too. */
const ALWAYS_REFUSED = [400, 401, 403, 413, 415];
/** A node lacks `--list-keys`, or is of an earlier release. During a rolling restart, others do list. */
const NOT_LISTING = [403, 404];
const NOT_ASKED = refused("timed-out", "the time was over before a node was asked", true);

export class Dispatcher {
  private readonly selection: NodeSelection;
  private readonly multiplexers = new Map<string, Multiplexer>();
  private ring: RingView | null = null;
  private ringAskedMs = -Infinity;
  private ringFetch: Promise<void> | null = null;

  constructor(private readonly options: DispatcherOptions) {
    const isGathering = (node: string): boolean =>
      this.multiplexers.get(node)?.isGathering === true;
    this.selection = new NodeSelection(options.nodes, options.random, isGathering);
  }

  /** A reply has a status that the request's caller can read: a success, or a get's 404. */
  async ask(request: KeyRequest, deadline: Deadline): Promise<Asked> {
    const { method, key, path, headers, body, secret, mayRepeat } = request;
    const { host, coordinator, retries, random } = this.options;
    const { signal } = deadline;
    if (!signal?.aborted) await this.prepare(deadline);
    const ring = key === null ? null : this.ring;
    const queue = this.selection.order(key ?? "", ring, coordinator, host.nowMs());
    const tried: string[] = [];
    /** When each node that was busy may be asked again. */
    const dueMs = new Map<string, number>();
    let busyAnswers = 0;
    let hasBusyNode = false;
    let mayHaveArrived = false;
    let refusal = NOT_ASKED;
    for (let node; (node = queue.shift()) !== undefined;) {
      // A node that is busy is a better hope than one that may be frozen. One that stops is not.
      if (hasBusyNode && this.selection.isSilent(node)) continue;
      const pauseMs = (dueMs.get(node) ?? -Infinity) - host.nowMs();
      if (pauseMs > deadline.leftMs - TRY_MS_MIN) continue;
      if (pauseMs > 0) await deadline.pause(pauseMs);
      const { leftMs } = deadline;
      if (leftMs <= 0) break;
      // What may be repeated leaves time for another node.
      const timeoutMs = mayRepeat && queue.length > 0 ? leftMs / 2 : leftMs;
      tried.push(node);
      const sent = { method, url: node + path, headers, body, secret, timeoutMs, signal };
      const answer = await this.send(node, sent, key);
      if (!("reply" in answer)) {
        mayHaveArrived ||= !answer.definite;
        const isAborted = answer.error.code === "aborted";
        // One node's error is more useful than another node's silence.
        if (!mayRepeat || isAborted || refusal.error.status === null) refusal = answer;
        if (isAborted || !(mayRepeat || answer.definite)) break;
        continue;
      }
      const { reply } = answer;
      if (isServed(method, reply)) return { reply, node, tried };
      if (key === null && NOT_LISTING.includes(reply.status)) {
        // The error of a node that does list says more.
        if (refusal.error.status === null) refusal = refusalOf(reply);
        continue;
      }
      refusal = refusalOf(reply);
      const { code } = refusal.error;
      mayHaveArrived ||= !refusal.definite ||
        (host.mayResend === true && !ALWAYS_REFUSED.includes(reply.status));
      if (MOVED.includes(code)) this.ringAskedMs = -Infinity;
      if (!(mayRepeat || refusal.definite)) break;
      if (!mayServeElsewhere(mayRepeat, code) && !isProxyFailure(reply)) break;
      if (!retries || !BUSY.includes(code)) continue;
      const untilMs = host.nowMs() + retryAfterMs(reply);
      if (code === "not-ready") this.selection.postpone(node, untilMs);
      hasBusyNode ||= !isStopping(reply);
      if (++busyAnswers > RETRIES_MAX) break;
      dueMs.set(node, untilMs + random.float() * JITTER_MS * busyAnswers);
      queue.push(node);
    }
    return { tried, refusal: { ...refusal, definite: !mayHaveArrived } };
  }

  /** Sends one request, and tells the selection how it went. */
  private async send(
    node: string,
    request: NodeRequest,
    key: string | null = null,
  ): Promise<{ reply: Reply } | Refusal> {
    const { host, multiplex } = this.options;
    const startedMs = host.nowMs();
    this.selection.sent(node);
    const answer =
      await (multiplex && key !== null
        ? this.multiplexerOf(node).send(key, request)
        : host.send(request));
    const nowMs = host.nowMs();
    if ("reply" in answer && !isProxyFailure(answer.reply)) {
      this.selection.answered(node, nowMs - startedMs);
      if (isStopping(answer.reply)) this.selection.postpone(node, nowMs + STOP_MS_MAX);
    } else if ("error" in answer && answer.error.code === "aborted") this.selection.dropped(node);
    else {
      this.selection.failed(node, nowMs, !("error" in answer && answer.definite));
      // The node may have left the cluster, so the ring is fetched again.
      if (key !== null) this.ringAskedMs = -Infinity;
    }
    return answer;
  }

  private multiplexerOf(node: string): Multiplexer {
    let found = this.multiplexers.get(node);
    if (found === undefined) {
      this.multiplexers.set(node, found = new Multiplexer(this.options.host, node));
    }
    return found;
  }

  /** Probes nodes that have failed, and fetches the ring if it is too old. */
  private async prepare(deadline: Deadline): Promise<void> {
    const { host, ringMaxAgeMs } = this.options;
    for (const node of this.selection.takeDueProbes(host.nowMs(), PROBE_TIMEOUT_MS)) {
      void this.send(node, {
        method: "GET",
        url: `${node}/health`,
        timeoutMs: PROBE_TIMEOUT_MS,
        isBackground: true,
      });
    }
    if (ringMaxAgeMs === null) return;
    if (host.nowMs() - this.ringAskedMs >= ringMaxAgeMs) {
      this.ringFetch ??= this.fetchRing().finally(() => this.ringFetch = null);
    }
    // An old ring still works, and so does none: any node can serve any key.
    if (this.ring !== null || this.ringFetch === null) return;
    await deadline.wait("the ring", this.ringFetch, deadline.leftMs / 2);
  }

  /** If no node answers, the client keeps the ring that it has. */
  private async fetchRing(): Promise<void> {
    const timeoutMs = this.options.timeoutMs / 4;
    this.ringAskedMs = this.options.host.nowMs();
    for (const node of this.selection.order("", null, "random", this.ringAskedMs)) {
      const answer = await this.send(node, {
        method: "GET",
        url: `${node}/ring`,
        timeoutMs,
        isBackground: true,
      });
      if (!("reply" in answer)) continue;
      try {
        this.ring = RingView.from(jsonOf(answer.reply));
        this.selection.setMembers(this.ring.nodes);
        return;
      } catch {
        // The answer is not a ring: tries the next node.
      }
    }
  }
}

function isServed(method: string, reply: Reply): boolean {
  if (reply.status === 200) return true;
  if (method !== "GET") return false;
  // A proxy without a route answers 404 too, and knows nothing of the key.
  return reply.status === 300 || reply.status === 404 &&
      (reply.headers.get("x-dynamo-context") !== null || refusalOf(reply).error.code === "absent");
}

function isStopping({ headers }: Reply): boolean {
  return headers.get(STOPPING_HEADER) === "true";
}

/** Nodes give seconds, never a date. */
function retryAfterMs({ headers }: Reply): number {
  const seconds = Number(headers.get("retry-after"));
  return seconds > 0 ? seconds * 1_000 : 0;
}
