/**
 * The timing of one request: when the coordinator asked each replica, when each answered, and when
 * the client got its answer. All times are in milliseconds from the start of the request.
 */
import type { ReplicaTrace } from "../../lib/dynamo/types/client_messages.ts";
import type { ProtocolEvent } from "../../contract/api.ts";
import { formatMs } from "../../lib/text/format.ts";

export interface ReplicaTiming {
  readonly node: string;
  readonly primary: boolean;
  readonly outcome: ReplicaTrace["outcome"];
  readonly fromMs: number;
  /** When the replica answered or its call failed, or null if neither is known to have happened. */
  readonly toMs: number | null;
  /** The dots of the versions that the replica returned. Present only if it answered a read. */
  readonly dots?: ReplicaTrace["dots"];
  /** The replica's role and outcome in words, such as "owner, no answer yet". */
  readonly note: string;
}

export interface RequestTiming {
  readonly method: string;
  readonly key: string;
  readonly coordinator: string;
  /** The request's R or W. A coordinator may wait for more answers, for example because of PW. */
  readonly needed: number;
  /** When the client got its result or its error. */
  readonly servedMs: number;
  /** A time shortly after the last answer. In a replay, unanswered calls end at this time. */
  readonly endMs: number;
  readonly outcome: string;
  readonly replicaTimings: readonly ReplicaTiming[];
}

/**
 * Returns the timing of a complete request, from the event that its coordinator reports when every
 * replica has answered or failed.
 */
export function timingOf(event: Extract<ProtocolEvent, { type: "request" }>): RequestTiming {
  const { method, key, node, needed, outcome, replicas } = event;
  const servedMs = event.tookUs / 1000;
  return makeTiming({ method, key, coordinator: node, needed, servedMs, outcome }, replicas);
}

/**
 * Returns the timing of a request from the reply that its client got. The reply was sent when the
 * last of the answered replicas had answered, and the other replicas are still pending.
 */
export function timingOfReply(
  reply: {
    readonly method: string;
    readonly key: string;
    readonly coordinator: string;
    readonly needed: number;
    readonly replicas: readonly ReplicaTrace[];
  },
): RequestTiming {
  const { method, key, coordinator, needed, replicas } = reply;
  const answered = replicas.flatMap((trace) =>
    trace.outcome === "answered" && trace.answeredUs !== undefined ? [trace.answeredUs] : []
  );
  const servedMs = Math.max(0, ...answered) / 1000;
  return makeTiming({ method, key, coordinator, needed, servedMs, outcome: "ok" }, replicas);
}

function makeTiming(
  request: Omit<RequestTiming, "replicaTimings" | "endMs">,
  replicas: readonly ReplicaTrace[],
): RequestTiming {
  const { coordinator, servedMs } = request;
  const replicaTimings = replicas.map((trace) => replicaTimingOf(trace, coordinator, servedMs));
  const latest = Math.max(
    servedMs,
    ...replicaTimings.map((replica) => replica.toMs ?? replica.fromMs),
  );
  return { ...request, replicaTimings, endMs: Math.max(latest * 1.08, 0.05) };
}

function replicaTimingOf(
  trace: ReplicaTrace,
  coordinator: string,
  servedMs: number,
): ReplicaTiming {
  const toMs = trace.answeredUs === undefined ? null : trace.answeredUs / 1000;
  return {
    node: trace.node,
    primary: trace.primary,
    outcome: trace.outcome,
    fromMs: trace.sentUs / 1000,
    toMs,
    ...trace.dots !== undefined && { dots: trace.dots },
    note: noteOf(trace, coordinator, toMs, servedMs),
  };
}

function roleOf({ node, primary }: ReplicaTrace, coordinator: string): string {
  if (node === coordinator) return "the coordinator";
  return primary ? "owner" : "stand-in";
}

function noteOf(
  trace: ReplicaTrace,
  coordinator: string,
  toMs: number | null,
  servedMs: number,
): string {
  const role = roleOf(trace, coordinator);
  if (trace.outcome === "failed") return `${role}, failed: ${trace.reason ?? "no reason given"}`;
  if (toMs === null) return `${role}, no answer yet`;
  // Times count from the start of the request, so the note says when the answer came, not how long
  // it took.
  const at = `answered at ${formatMs(toMs)}`;
  return toMs > servedMs ? `${role}, ${at}, after the client` : `${role}, ${at}`;
}

/** Names a request's quorum, as in "W = 2". */
export function describeQuorum(request: Pick<RequestTiming, "method" | "needed">): string {
  return `${request.method === "get" ? "R" : "W"} = ${request.needed}`;
}

/**
 * Says how many replicas answered a request that failed. R or W answers can be too few: PR and PW
 * count only owners, for example.
 */
export function describeShortfall(
  { needed, outcome }: Pick<RequestTiming, "needed" | "outcome">,
  answered: number,
): string {
  return outcome === "quorum-not-met" && answered >= needed
    ? `${answered} answered, but too few of the answers counted`
    : `${answered} answered`;
}

/**
 * Summarises a request, as in "W = 2, client answered at 2.10 ms". After an error other than a
 * lost range, it also says how many replicas answered, even if they did so after the error.
 */
export function describeAnswer(timing: RequestTiming): string {
  const { servedMs, outcome, replicaTimings } = timing;
  const quorum = describeQuorum(timing);
  const at = formatMs(servedMs);
  if (outcome === "ok" || outcome === "absent") return `${quorum}, client answered at ${at}`;
  if (outcome === "range-lost") return `no value, and disks are missing: error at ${at}`;
  const answered = replicaTimings.filter((replica) => replica.outcome === "answered");
  return `${quorum}, ${describeShortfall(timing, answered.length)}: error at ${at}`;
}

/** Returns round tick values for an axis from 0 to `end`, with at most `stepsMax` intervals. */
export function axisTicks(end: number, stepsMax: number): number[] {
  if (!(end > 0)) return [0];
  const raw = end / stepsMax;
  const magnitude = 10 ** Math.floor(Math.log10(raw));
  const step = [1, 2, 5, 10].map((m) => m * magnitude).find((s) => s >= raw * 0.999) ??
    10 * magnitude;
  const count = Math.floor(end / step + 1e-9);
  return Array.from({ length: count + 1 }, (_, i) => Number((i * step).toPrecision(12)));
}
