/**
 * Defines the moments at which a fault is most dangerous. Each lasts a few milliseconds, so faults
 * at random times mostly miss them. A moment is recognised by its *signs*: the names of the stores,
 * answers and calls that a node makes then.
 */
import { isWithin } from "../../dynamo/ring/ownership.ts";
import { positionOf } from "../../dynamo/ring/position.ts";
import type { Effect } from "../../dynamo/types/events.ts";
import type { PeerRequest } from "../../dynamo/types/peer_messages.ts";

/**
 * The signs of each moment. The sign of a call is its method, followed by its purpose if it has
 * one.
 */
export const MOMENTS = {
  /**
   * The moments of a write: between a store and its completion, and just after the acknowledgement.
   */
  write: ["store", "written"],
  hint: ["replica.put handoff", "orphan.check"],
  transfer: ["range.keys", "range.fence", "range.advance", "range.confirm"],
  refill: ["boot.check", "range.keys recovery"],
  reaping: ["reap.ask", "reap.mark", "reap.drop"],
  repair: ["tree.keys", "replica.get repair", "replica.put repair"],
} as const;

export type Sign = typeof MOMENTS[keyof typeof MOMENTS][number];

const { write: _, ...BACKGROUND_MOMENTS } = MOMENTS;
export const BACKGROUND_SIGNS: readonly Sign[] = Object.values(BACKGROUND_MOMENTS).flat();

/**
 * Returns the name by which an effect is matched against the signs in {@link MOMENTS}. Most effects
 * match none.
 */
export function signOf(effect: Effect): string {
  if (effect.kind === "respond") return effect.reply.status;
  if (effect.kind !== "call") return effect.kind;
  const { request } = effect;
  return "purpose" in request ? `${request.method} ${request.purpose}` : request.method;
}

/** Returns the keys that a call is about: those that it names, or those of `all` in its range. */
export function keysOf(request: PeerRequest, all: readonly string[]): readonly string[] {
  if ("key" in request) return [request.key];
  if ("keys" in request) return request.keys.map(([key]) => key);
  return all.filter((key) =>
    "epoch" in request && isWithin(positionOf(key), request.start, request.end)
  );
}
