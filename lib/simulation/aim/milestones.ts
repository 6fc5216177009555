/**
 * Defines the *milestones* of a key or range. A milestone is a change after which a late message or
 * disk access is dangerous, because what it says is no longer true.
 */
import type { Effect, Event } from "../../dynamo/types/events.ts";
import type { FaultKind } from "../../faults/faults.ts";
import type { Act } from "../workload/workload_plan.ts";

/** The ways to bring a milestone about: by a write of the key, or by a fault on a node. */
type Causes = { readonly acts: readonly Act[] } | { readonly faults: readonly FaultKind[] };

const DELETE = { acts: ["delete-blind"] } as const;
const WRITE = { acts: ["put", "update"] } as const;
const CHANGE = { faults: ["join", "join", "leave", "leave", "remove"] } as const;

export const MILESTONES = {
  "deleted": { acts: ["delete", "delete-blind"] },
  "asked": DELETE,
  "watched": DELETE,
  "marked": DELETE,
  "reaped": DELETE,
  "written": WRITE,
  "handed off": WRITE,
  "fenced": CHANGE,
  "moved": CHANGE,
  "dropped": CHANGE,
  "removed": { faults: ["remove"] },
  "rescued": { faults: ["disk-corrupt"] },
  "refilled": { faults: ["wipe"] },
  "restarted": { faults: ["restart", "restart", "wipe"] },
} as const satisfies Record<string, Causes>;

export type Milestone = keyof typeof MILESTONES;

export function isOfReaping(milestone: Milestone): boolean {
  return MILESTONES[milestone] === DELETE;
}

/**
 * A milestone that a node has reached. If it names neither keys nor a range, it applies to every
 * key.
 */
export interface Reached {
  readonly milestone: Milestone;
  readonly keys?: readonly string[];
  readonly range?: number;
}

/** Returns the milestone that this event or effect of a replica shows, or null if it shows none. */
export function reachedBy(sign: Event | Effect): Reached | null {
  if (sign.kind === "start") return { milestone: "restarted" };
  if (sign.kind === "remove") return { milestone: "dropped", keys: [sign.key] };
  if (sign.kind === "store") {
    const { key, siblings } = sign.record;
    const isDeleted = siblings.every(({ value }) => value === null);
    return { milestone: isDeleted ? "deleted" : "written", keys: [key] };
  }
  if (sign.kind === "peer" && sign.request.method === "reap.ask") {
    return { milestone: "watched", keys: sign.request.keys.map(([key]) => key) };
  }
  if (sign.kind === "call") {
    const { request } = sign;
    if (request.method === "range.fence") return { milestone: "fenced" };
    if (request.method !== "reap.ask" && request.method !== "reap.drop") return null;
    // A `reap.mark` call names no keys. So `reap.drop` signals "marked" instead: it is sent as soon
    // as all members have marked the keys.
    const milestone = request.method === "reap.ask" ? "asked" : "marked";
    return { milestone, keys: request.keys.map(([key]) => key) };
  }
  if (sign.kind !== "emit") return null;
  const { observation } = sign;
  switch (observation.type) {
    case "reaped":
      return { milestone: "reaped", keys: [observation.key] };
    case "hint-delivered":
      return { milestone: "handed off", keys: [observation.key] };
    case "recovered":
      return { milestone: "rescued", keys: [observation.key] };
    case "range-moved":
      return { milestone: "moved", range: observation.range };
    case "member":
      return observation.memberStatus === "removed" ? { milestone: "removed" } : null;
    case "caught-up":
      return { milestone: "refilled" };
    default:
      return null;
  }
}
