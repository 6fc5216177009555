/**
 * The milestones of a key or range: the changes after which a late message or disk access can do
 * harm, because what it says is no longer true.
 */
import type { Effect, Event } from "../../dynamo/types/events.ts";
import type { FaultKind } from "../../faults/faults.ts";
import type { Act } from "../workload/workload_plan.ts";

/** What brings a milestone about: a write of the key, or a harm to a node. */
type Causes = { readonly acts: readonly Act[] } | { readonly harms: readonly FaultKind[] };

const DELETE = { acts: ["delete-blind"] } as const;
const WRITE = { acts: ["put", "update"] } as const;
const CHANGE = { harms: ["join", "join", "leave", "leave", "remove"] } as const;

export const MILESTONES = {
  "deleted": { acts: ["delete", "delete-blind"] },
  "asked": DELETE,
  "marked": DELETE,
  "reaped": DELETE,
  "written": WRITE,
  "handed off": WRITE,
  "fenced": CHANGE,
  "moved": CHANGE,
  "dropped": CHANGE,
  "removed": { harms: ["remove"] },
  "rescued": { harms: ["disk-corrupt"] },
  "refilled": { harms: ["wipe"] },
  "restarted": { harms: ["restart", "restart", "wipe"] },
} as const satisfies Record<string, Causes>;

export type Milestone = keyof typeof MILESTONES;

export function isOfReaping(milestone: Milestone): boolean {
  return MILESTONES[milestone] === DELETE;
}

/** A milestone that a node has reached. Without keys or a range, it counts for every key. */
export interface Reached {
  readonly milestone: Milestone;
  readonly keys?: readonly string[];
  readonly range?: number;
}

/** The milestone that a step's event or effect shows; null for most. */
export function reachedBy(sign: Event | Effect): Reached | null {
  if (sign.kind === "start") return { milestone: "restarted" };
  if (sign.kind === "remove") return { milestone: "dropped", keys: [sign.key] };
  if (sign.kind === "store") {
    const { key, siblings } = sign.record;
    const isDeleted = siblings.every(({ value }) => value === null);
    return { milestone: isDeleted ? "deleted" : "written", keys: [key] };
  }
  if (sign.kind === "call") {
    const { request } = sign;
    if (request.method === "range.fence") return { milestone: "fenced" };
    if (request.method !== "reap.ask" && request.method !== "reap.drop") return null;
    // A mark names no keys, but the drop leaves as soon as all members have marked them.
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
