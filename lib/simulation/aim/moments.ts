/**
 * The moments at which a fault does most harm. Each lasts a few milliseconds, so faults at random times
 * mostly miss them. A moment is known by its signs: what a node stores, answers or calls.
 */
import type { Effect } from "../../dynamo/types/events.ts";

/** A call's sign is its method and its purpose. */
export const MOMENTS = {
  /** Between a store and its answer, and just after the acknowledgement. */
  write: ["store", "written"],
  hint: ["replica.put handoff", "orphan.check"],
  transfer: ["range.keys", "range.fence", "range.advance", "range.confirm"],
  refill: ["boot.check", "range.keys recovery"],
  reaping: ["reap.ask", "reap.mark", "reap.drop"],
  repair: ["tree.keys", "replica.get repair", "replica.put repair"],
} as const;

export type Sign = typeof MOMENTS[keyof typeof MOMENTS][number];

/** The sign that the effect gives. Most effects give one that no moment has. */
export function signOf(effect: Effect): string {
  if (effect.kind === "respond") return effect.reply.status;
  if (effect.kind !== "call") return effect.kind;
  const { request } = effect;
  return "purpose" in request ? `${request.method} ${request.purpose}` : request.method;
}
