/**
 * A *pace* is the varying speed at which a run is played if the user has not chosen a fixed one. A
 * message should take long enough for the eye to follow, but most of a run is waiting, or
 * repetitive traffic. So waits are cut short, and a long segment is fast-forwarded until shortly
 * before the stop that ends it.
 */
import { asDrawn, messageAt, type MessageView } from "./messages.ts";
import type { Payload, RunView } from "./protocol.ts";

/**
 * The real time that a typical message between nodes takes on screen. `WAIT_MS` is the most that a
 * wait takes.
 */
const MESSAGE_MS = 1_200;
const WAIT_MS = 350;
/** The real time that a typical message takes on screen if only some requests are followed. */
const FOLLOWED_MS = 650;
/** The speed during background traffic, in virtual seconds for each real second. */
const LIVELY_SPEED = 0.2;
/**
 * The most real time from one stop to the next. `FORWARD_SHARE` of that time goes to
 * fast-forwarding.
 */
const SEGMENT_MS_MAX = 12_000;
const FORWARD_SHARE = 0.2;

/** A part of the run that is played at one speed. Each span begins where the previous one ends. */
interface Span {
  /** `from` and `to` are the span's ends, in virtual µs. */
  readonly from: number;
  readonly to: number;
  /** The real time that playing the span takes. */
  readonly ms: number;
  readonly isForwarded: boolean;
}

export type Pace = readonly Span[];

/**
 * Returns a pace that takes at most `totalMs`. `stops` are ascending times in virtual µs, the last
 * being the end.
 */
export function paceOf(run: RunView, stops: readonly number[], totalMs: number): Pace {
  const messages = drawnMessages(run, () => true);
  const msOf: Tempo = (us, isBusy) =>
    Math.min(us * MESSAGE_MS / run.typicalUs, isBusy ? MESSAGE_MS : WAIT_MS);
  const budgetMs = Math.min(SEGMENT_MS_MAX, totalMs / stops.length);
  return stops.flatMap((to, i) =>
    shortened(spansOf(messages, stops[i - 1] ?? 0, to, msOf), budgetMs)
  );
}

/**
 * Returns a pace that is slow for the messages that `isFollowed` selects, and cuts each wait
 * between them to at most `WAIT_MS`. After a stop for which `isLively` is true, the waits pass at a
 * steady speed instead.
 */
export function paceFollowing(
  run: RunView,
  isFollowed: (payload: Payload) => boolean,
  stops: readonly number[],
  isLively: (at: number) => boolean = () => false,
): Pace {
  const messages = drawnMessages(run, (_, payload) => payload !== null && isFollowed(payload));
  return stops.flatMap((to, i) => {
    const from = stops[i - 1] ?? 0;
    return spansOf(
      messages,
      from,
      to,
      (us, isBusy) =>
        !isBusy && isLively(from)
          ? us / 1_000 / LIVELY_SPEED
          : Math.min(us * FOLLOWED_MS / run.typicalUs, isBusy ? MESSAGE_MS : WAIT_MS),
    );
  });
}

/**
 * Returns a pace that takes `ms` of real time from each of the instants (virtual µs) to the next.
 */
export function paceThrough(instants: readonly number[], ms: number): Pace {
  const stops = [...new Set(instants)].toSorted((a, b) => a - b);
  return stops.map((to, i) => ({ from: stops[i - 1] ?? -1, to, ms, isForwarded: false }));
}

/**
 * Returns the messages that `isChosen` selects, with their durations as drawn. Those that never end
 * are left out.
 */
export function drawnMessages(
  { messages, payloads, typicalUs }: RunView,
  isChosen: (message: MessageView, payload: Payload | null) => boolean,
): MessageView[] {
  return Array.from(messages.sentAt, (_, i) => messageAt(messages, i))
    .filter((message) => isChosen(message, payloads[message.index] ?? null))
    .map((message) => asDrawn(message, typicalUs))
    .filter(({ endedAt }) => Number.isFinite(endedAt));
}

/**
 * Converts a virtual duration to real milliseconds. `isBusy` is true if a message is in flight
 * during it.
 */
type Tempo = (us: number, isBusy: boolean) => number;

/**
 * Divides the time from `from` to `to` into spans, with a new one whenever a message is sent or
 * arrives.
 */
function spansOf(all: readonly MessageView[], from: number, to: number, msOf: Tempo): Span[] {
  const messages = all.filter(({ sentAt, endedAt }) => sentAt < to && endedAt > from);
  const changes = messages.flatMap(({ sentAt, endedAt }) => [
    { at: Math.max(from, sentAt), inFlight: 1 },
    { at: Math.min(to, endedAt), inFlight: -1 },
  ]).sort((a, b) => a.at - b.at);
  const spans: Span[] = [];
  let last = from;
  let inFlight = 0;
  for (const change of [...changes, { at: to, inFlight: 0 }]) {
    if (change.at > last) {
      const ms = msOf(change.at - last, inFlight > 0);
      spans.push({ from: last, to: change.at, ms, isForwarded: false });
    }
    last = change.at;
    inFlight += change.inFlight;
  }
  return spans;
}

/**
 * Fits spans into a budget: keeps the speed of the last spans before the stop, and fast-forwards
 * the others.
 */
function shortened(spans: readonly Span[], budgetMs: number): readonly Span[] {
  const totalMs = spans.reduce((sum, { ms }) => sum + ms, 0);
  // Spans that take at most twice the budget are all sped up evenly, so that nothing is skipped.
  if (totalMs <= 2 * budgetMs) {
    return spans.map((span) => ({ ...span, ms: span.ms * Math.min(1, budgetMs / totalMs) }));
  }
  let leftMs = budgetMs / 2;
  const last = spans.findLastIndex(({ ms }) => {
    leftMs -= ms;
    return leftMs < 0;
  });
  const forwarded = {
    from: spans[0]?.from ?? 0,
    to: spans[last]?.to ?? 0,
    ms: budgetMs * FORWARD_SHARE,
    isForwarded: true,
  };
  return [forwarded, ...spans.slice(last + 1)];
}

/** Returns the virtual time that is reached by playing for `ms` of real time from `at`. */
export function advanced(pace: Pace, at: number, ms: number): number {
  for (const span of pace) {
    if (span.to <= at) continue;
    const usPerMs = (span.to - span.from) / span.ms;
    const neededMs = (span.to - at) / usPerMs;
    if (neededMs > ms) return at + ms * usPerMs;
    ms -= neededMs;
    at = span.to;
  }
  return at;
}

export function isForwarded(pace: Pace, at: number): boolean {
  return pace.find(({ to }) => to > at)?.isForwarded ?? false;
}
