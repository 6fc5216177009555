/**
 * Animates a request's messages on the ring: from the client to the coordinator, on to the
 * replicas, and back. Only the coordinator's times are measured: when it asked each replica, and
 * when it got the answer. The animation assumes that the replica received the request halfway
 * between them.
 */
import { signal } from "@preact/signals";
import type { NodeId } from "../../../lib/dynamo/types/ids.ts";
import type { ProtocolEvent } from "../../../contract/api.ts";
import { type RequestTiming, timingOf } from "../../../components/plots/request_timing.ts";
import { instantAt, placeOf, type Steps, stepsBetween } from "../../../components/time_scale.ts";

/** The sender or receiver of a message: a node, or null for the client. */
type End = NodeId | null;

interface RequestMessage {
  readonly from: End;
  readonly to: End;
  readonly sentMs: number;
  readonly endMs: number;
  readonly isReply: boolean;
  readonly isLost: boolean;
}

/**
 * All messages of a request. Times are in milliseconds since the request reached its coordinator.
 */
interface RequestMotion {
  readonly kind: "get" | "put";
  readonly messages: readonly RequestMessage[];
  readonly fromMs: number;
  readonly toMs: number;
  /** The times at which a message is sent or arrives, or a node answers. */
  readonly steps: Steps;
}

/** A message in flight, with its position at one instant. */
interface MovingMessage extends RequestMessage {
  readonly kind: "get" | "put";
  /** The share of its path that the message has travelled, from 0 to 1. */
  readonly share: number;
}

/**
 * The client's messages are not timed, so each is drawn as taking this share of the request's
 * duration.
 */
const CLIENT_SHARE = 0.15;

const REQUEST = { isReply: false, isLost: false };
const REPLY = { isReply: true, isLost: false };

export function motionOf(timing: RequestTiming): RequestMotion {
  const { coordinator, servedMs, endMs, method, replicaTimings } = timing;
  const leadMs = endMs * CLIENT_SHARE;
  const messages: RequestMessage[] = [
    { ...REQUEST, from: null, to: coordinator, sentMs: -leadMs, endMs: 0 },
    { ...REPLY, from: coordinator, to: null, sentMs: servedMs, endMs: servedMs + leadMs },
  ];
  for (const { node, outcome, fromMs, toMs } of replicaTimings) {
    if (node === coordinator) continue;
    const asked = { ...REQUEST, from: coordinator, to: node, sentMs: fromMs };
    if (outcome === "failed" || toMs === null) {
      const isLost = outcome === "failed";
      messages.push({ ...asked, isLost, endMs: toMs ?? endMs });
      continue;
    }
    const middleMs = (fromMs + toMs) / 2;
    messages.push({ ...asked, endMs: middleMs });
    messages.push({ ...REPLY, from: node, to: coordinator, sentMs: middleMs, endMs: toMs });
  }
  const instants = [
    ...messages.flatMap((message) => [message.sentMs, message.endMs]),
    ...replicaTimings.flatMap((replica) => replica.toMs ?? []),
  ];
  const fromMs = -leadMs;
  const toMs = Math.max(...instants);
  const steps = stepsBetween(fromMs, toMs, instants);
  return { kind: method === "get" ? "get" : "put", messages, fromMs, toMs, steps };
}

/** Returns the messages that are in flight at the time `ms`. */
export function movingAt({ kind, messages }: RequestMotion, ms: number): MovingMessage[] {
  return messages.filter(({ sentMs, endMs }) => sentMs <= ms && ms < endMs).map((message) => {
    const share = (ms - message.sentMs) / (message.endMs - message.sentMs);
    // A lost message travels only 60% of the way to its receiver.
    return { ...message, kind, share: share * (message.isLost ? 0.6 : 1) };
  });
}

/** How long the animation of a live request lasts. The request itself takes only milliseconds. */
const SHOWN_MS = 1_200;
/**
 * The most requests that are animated at once. Under load the others are skipped, or the dots would
 * form a cloud.
 */
export const AT_ONCE_MAX = 8;

/** The requests from the event stream that are currently being animated. */
export class RequestsInMotion {
  /** True while any request is being animated. */
  readonly isMoving = signal(false);
  #shown: { readonly motion: RequestMotion; readonly since: number }[] = [];

  /**
   * Starts to animate a request. `now` is in milliseconds, from the same clock as in calls of `at`.
   */
  add(event: Extract<ProtocolEvent, { type: "request" }>, now: number): void {
    this.#shown = this.#shown.filter(({ since }) => now - since < SHOWN_MS);
    if (this.#shown.length >= AT_ONCE_MAX) return;
    this.#shown.push({ motion: motionOf(timingOf(event)), since: now });
    this.isMoving.value = true;
  }

  at(now: number): MovingMessage[] {
    this.#shown = this.#shown.filter(({ since }) => now - since < SHOWN_MS);
    this.isMoving.value = this.#shown.length > 0;
    return this.#shown.flatMap(({ motion, since }) => {
      const { fromMs, toMs } = motion;
      return movingAt(motion, fromMs + (toMs - fromMs) * (now - since) / SHOWN_MS);
    });
  }
}

/** The state of a request's slow-motion replay. */
export interface Replay {
  readonly timing: RequestTiming;
  readonly motion: RequestMotion;
  /** The time within the request that is currently shown. */
  readonly atMs: number;
  readonly isPlaying: boolean;
}

/** How long the replay of a request takes in real time. */
export const REPLAY_MS = 6_000;

/** Returns a replay that is playing from the request's beginning. */
export function replayOf(timing: RequestTiming): Replay {
  const motion = motionOf(timing);
  return { timing, motion, atMs: motion.fromMs, isPlaying: true };
}

/**
 * Advances a replay by `passedMs` of real time, with each step taking equally long. Returns null at
 * its end.
 */
export function advanceReplay(replay: Replay, passedMs: number): Replay | null {
  const { motion: { steps }, atMs, isPlaying } = replay;
  if (!isPlaying) return replay;
  const last = steps.length - 1;
  const place = placeOf(steps, atMs) + last * passedMs / REPLAY_MS;
  return place >= last ? null : { ...replay, atMs: instantAt(steps, place) };
}
