/**
 * Sends a request to one node after another, until a node serves it.
 *
 * A write that arrives twice would leave two versions. So a write is repeated only if the earlier
 * attempt certainly had no effect, or if the caller has declared it idempotent.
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
  /** The age at which the ring is fetched again. Null if the client does not route by the ring. */
  readonly ringMaxAgeMs: number | null;
  /**
   * True if a busy node is asked again after a pause. If false, each node is asked at most once.
   */
  readonly retries: boolean;
  readonly multiplex: boolean;
}

interface KeyRequest extends Pick<NodeRequest, "method" | "headers" | "body" | "secret"> {
  /** The key to route by. Null for a listing, which any node serves equally well. */
  readonly key: string | null;
  readonly path: string;
  readonly mayRepeat: boolean;
  /** The URL of a node to ask before all others. */
  readonly first?: string | undefined;
}

/**
 * The key under which this package names, in the options of a write, the node that has just
 * answered a read. A new client knows nothing of the others, and a write to a frozen one would be
 * indeterminate.
 */
export const ASK_FIRST = Symbol("askFirst");

export type Asked =
  & { readonly tried: readonly string[] }
  & ({ readonly reply: Reply; readonly node: string } | { readonly refusal: Refusal });

/** The most retries of one call after nodes have answered "busy". More would worsen an overload. */
const RETRIES_MAX = 2;
const BUSY = ["overloaded", "not-ready"];
/** The most random delay added to a first Retry-After, so that clients do not all retry at once. */
const JITTER_MS = 250;
/**
 * The least time that must be left for a retry. With less, a clear error would become a timeout.
 */
const TRY_MS_MIN = 100;
/** The time limit of a background health probe. A probe can delay a program's exit by this long. */
const PROBE_TIMEOUT_MS = 1_000;
/** The error codes that show that the client's copy of the ring is out of date. */
const MOVED = ["wrong-owner", "removed"];
/**
 * The statuses that reject the request itself. If a browser silently sent the request twice, the
 * first copy was rejected too.
 */
const ALWAYS_REFUSED = [400, 401, 403, 413, 415];
/**
 * The status of a node that lacks `--list-keys`. The next node is then asked, since it may differ
 * during a rolling restart.
 */
const NOT_LISTING = 403;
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

  /**
   * Asks nodes in turn until one serves the request. Returns its reply (a success, or a get's 404
   * for an absent key), or else the most useful refusal.
   */
  async ask(request: KeyRequest, deadline: Deadline): Promise<Asked> {
    const { method, key, path, headers, body, secret, mayRepeat } = request;
    const { host, coordinator, retries, random } = this.options;
    const { signal } = deadline;
    if (!signal?.aborted) await this.prepare(deadline);
    const ring = key === null ? null : this.ring;
    const queue = this.selection.order(key ?? "", ring, coordinator, host.nowMs());
    const firstAt = queue.indexOf(request.first ?? "");
    if (firstAt > 0) queue.unshift(...queue.splice(firstAt, 1));
    const tried: string[] = [];
    /** For each node that answered "busy", the time at which it may be asked again. */
    const dueMs = new Map<string, number>();
    let busyAnswers = 0;
    let hasBusyNode = false;
    let mayHaveArrived = false;
    let refusal = NOT_ASKED;
    for (let node = queue.shift(); node !== undefined; node = queue.shift()) {
      // Prefer retrying a node that is merely busy to asking a silent one, which may be frozen.
      if (hasBusyNode && this.selection.isSilent(node)) continue;
      const pauseMs = (dueMs.get(node) ?? -Infinity) - host.nowMs();
      if (pauseMs > deadline.leftMs - TRY_MS_MIN) continue;
      if (pauseMs > 0) await deadline.pause(pauseMs);
      const { leftMs } = deadline;
      if (leftMs <= 0) break;
      // A repeatable request gets only half the remaining time, to leave some for another node.
      const timeoutMs = mayRepeat && queue.length > 0 ? leftMs / 2 : leftMs;
      tried.push(node);
      const sent = { method, url: node + path, headers, body, secret, timeoutMs, signal };
      const answer = await this.send(node, sent, key);
      if (!("reply" in answer)) {
        mayHaveArrived ||= !answer.definite;
        const isAborted = answer.error.code === "aborted";
        // For a repeatable request, keep an earlier node's HTTP error: it says more than silence.
        if (!mayRepeat || isAborted || refusal.error.status === null) refusal = answer;
        if (isAborted || !(mayRepeat || answer.definite)) break;
        continue;
      }
      const { reply } = answer;
      if (isServed(method, reply)) return { reply, node, tried };
      if (key === null && reply.status === NOT_LISTING) {
        // Keep an earlier HTTP error, since that of a node which can list keys says more.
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
      busyAnswers++;
      if (busyAnswers > RETRIES_MAX) break;
      dueMs.set(node, untilMs + random.float() * JITTER_MS * busyAnswers);
      queue.push(node);
    }
    return { tried, refusal: { ...refusal, definite: !mayHaveArrived } };
  }

  /** Sends one request to one node, and records the result in the node selection. */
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
      found = new Multiplexer(this.options.host, node);
      this.multiplexers.set(node, found);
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
    // Wait only for the first ring, and not for long: any node can serve any key.
    if (this.ring !== null || this.ringFetch === null) return;
    await deadline.wait("the ring", this.ringFetch, deadline.leftMs / 2);
  }

  /** Fetches the ring from the first node that answers. If none does, the old ring stays in use. */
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
        // The answer is not a valid ring, so try the next node.
      }
    }
  }
}

function isServed(method: string, reply: Reply): boolean {
  if (reply.status === 200) return true;
  if (method !== "GET") return false;
  if (reply.status === 300) return true;
  // A 404 counts only if it is a node's: a proxy without a route answers 404 too.
  return reply.status === 404 &&
    (reply.headers.get("x-dynamo-context") !== null || refusalOf(reply).error.code === "absent");
}

function isStopping({ headers }: Reply): boolean {
  return headers.get(STOPPING_HEADER) === "true";
}

/** Returns the Retry-After header in ms, or 0. Nodes always send seconds there, never a date. */
function retryAfterMs({ headers }: Reply): number {
  const seconds = Number(headers.get("retry-after"));
  return seconds > 0 ? seconds * 1_000 : 0;
}
