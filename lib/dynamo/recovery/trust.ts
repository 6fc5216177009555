/**
 * The state machine that decides whether this node's disk is *trusted*, which means that its answer
 * may be one of the R answers of a read.
 *
 * R + W > N protects a write only if replicas keep what they acknowledge. With N = 3, R = W = 2:
 *
 * 1. n1 and n2 acknowledge a put that n3 misses.
 * 2. n2 restarts on an empty disk, or on yesterday's backup.
 * 3. A get asks n2 and n3. If n2's disk were trusted, the get would report the key as absent.
 *
 * So a disk is trusted only if no peer has reported a later one (`lives.ts`), and either one peer
 * remembers this disk or all have answered. The disk is then `confirmed`. A disk that is not the
 * latest is trusted for the ranges that it has copied again from the other owners (`holdings.ts`).
 *
 * Only {@link next} makes a transition. `docs/design.md` has the table, which `trust_test.ts`
 * checks. `docs/design.md#the-cores-words` defines era, epoch, life and the other terms used here.
 */
import { type RecoveryCause, ROLLED_BACK } from "../types/boot.ts";
import type { Life } from "../types/life.ts";
import { isLater } from "./lives.ts";

/**
 * Whether a low era is evidence that the disk is an old backup (`disk_age.ts`). An empty disk has
 * era 0 too, so the number alone does not tell.
 *
 * - `first`: the initial configuration says that this is a founder's first disk, which is complete
 *   because the cluster began empty. A peer may still reveal an earlier disk.
 * - `blank`: the disk has not learned the cluster's era yet. Its era 0 means "unknown".
 * - `new`: the disk has learned the era, and holds nothing from an earlier start.
 * - `used`: the disk is from an earlier start. Only such a disk can be an old backup.
 */
export type Age = "first" | "blank" | "new" | "used";

/**
 * The states after a restart, while the disk may still turn out to be a backup.
 *
 * - `unconfirmed`: no peer has answered yet.
 * - `alone`: the wait has ended without any answer.
 * - `answered`: a peer has sent the membership, but no peer remembers this disk.
 * - `remembered`: a peer remembers this disk. The others still have time to object.
 */
const CHECKING = ["unconfirmed", "alone", "answered", "remembered"] as const;
/**
 * The states of a disk that is known not to be its node's latest, be it empty or a backup.
 *
 * - `replaced`: the node waits for the membership, to learn which ranges it owns.
 * - `registering`: the node copies, and waits to hear from the other owners (`registration.ts`).
 * - `refilling`: the node has heard from them, and copies the remaining ranges.
 */
const FILLING = ["replaced", "registering", "refilling"] as const;

interface Refill<Name> {
  readonly state: Name;
  readonly cause: RecoveryCause;
  /** The last known life of the disk that this one replaces; null if no disk counts as missing. */
  readonly replaced: Life | null;
}

type Filling = Refill<(typeof FILLING)[number]>;
type Serving =
  | { readonly state: (typeof CHECKING)[number] | "confirmed" }
  | Filling
  /**
   * Every range is copied. In `refilled` that is durable, and the directory is registered. What
   * peers remember of earlier disks starts no further refill.
   */
  | Refill<"copied" | "refilled">;

/**
 * The states in which the node serves nothing.
 *
 * - `restoring`: the node waits for the other snapshots of its backup (`restore.ts`).
 * - `suspect`: the disk may be older than the last reaping of tombstones (`disk_age.ts`).
 * - `abandoned`: the cluster was restored, and went on without this disk (`timelines.ts`).
 * - `outdated`: the final verdict on a suspect or abandoned disk. The host takes over.
 */
interface Out {
  readonly state: "restoring" | "suspect" | "abandoned" | "outdated";
  readonly reason: string;
  /** The state to resume if the disk is cleared. */
  readonly earlier: Serving;
}

export type Trust = (Serving | Out) & {
  readonly age: Age;
  /**
   * The boot numbers of this node's most recent lives whose writes the disk was found to lack. The
   * list is durable and outlasts the refill. It keeps a second report of such a life from starting
   * another refill, and a refilled backup from passing for the missing disk (`Copying.isDisk`).
   */
  readonly olderThan: readonly number[];
};

export type TrustEvent =
  | { readonly kind: keyof typeof STEPS | "dated" | "condemned" }
  | { readonly kind: "other-disk"; readonly cause: RecoveryCause; readonly life: Life | null }
  | { readonly kind: "behind" | "abandoned"; readonly reason: string }
  | { readonly kind: "joined-restore"; readonly dataId: string }
  | { readonly kind: "cleared"; readonly isEmpty: boolean };

/**
 * What the driver must do after a transition.
 *
 * - `forget`: mark all of the node's ranges as never complete on this disk.
 * - `refill`: copy all of them from their other owners.
 * - `fence`: replace the fences that the lost disk may have held (`lost_fences.ts`).
 * - `register`: announce the first epoch that this node may begin (`registration.ts`).
 * - `report`: emit the `caught-up` observation.
 * - `inquire`: ask the peers whether the disk is outdated (`disk_age.ts`).
 */
export type TrustEffect = "forget" | "refill" | "fence" | "register" | "report" | "inquire";

type Step = readonly [from: readonly Serving["state"][], to: Serving["state"], ...TrustEffect[]];

/** The events that change nothing but the name of the state. */
const STEPS = {
  "answered": [[["unconfirmed", "alone"], "answered"]],
  "unanswered": [[["unconfirmed"], "alone"]],
  "remembered": [[["unconfirmed", "alone", "answered"], "remembered"]],
  "told": [[["remembered"], "confirmed"], [["replaced"], "registering", "fence"]],
  "all-answered": [[CHECKING, "confirmed"]],
  "owners-answered": [[["registering"], "refilling", "register"]],
  "copied": [[["refilling"], "copied"]],
  "saved": [[["copied"], "refilled", "report"]],
} as const satisfies Record<string, readonly Step[]>;

const OLDER_THAN_MAX = 16;

type Outcome = readonly [Trust, ...TrustEffect[]];

/** The state after the event, and what the driver has to do. The same object if nothing changes. */
export function next(trust: Trust, event: TrustEvent): Outcome {
  const { age, olderThan } = trust;
  if ("earlier" in trust) return whileOut(trust, event);
  switch (event.kind) {
    case "other-disk":
      return withOtherDisk(trust, event);
    case "dated":
      return [age === "blank" ? { ...trust, age: "new" } : trust];
    case "behind":
      if (age !== "used") return [trust];
      return [
        { state: "suspect", reason: event.reason, earlier: trust, age, olderThan },
        "inquire",
      ];
    case "abandoned":
      return [
        { state: "abandoned", reason: event.reason, earlier: trust, age, olderThan },
        "inquire",
      ];
    case "joined-restore":
    case "cleared":
    case "condemned":
      return [trust];
    default: {
      const steps: readonly Step[] = STEPS[event.kind];
      const [, state, ...effects] = steps.find(([from]) => from.includes(trust.state)) ?? [];
      return state === undefined ? [trust] : [{ ...trust, state } as Trust, ...effects];
    }
  }
}

function whileOut(trust: Trust & Out, event: TrustEvent): Outcome {
  const { state, earlier, age, olderThan } = trust;
  if (event.kind === "cleared" && (state === "suspect" || state === "restoring")) {
    return [{ ...earlier, olderThan, age: event.isEmpty ? "new" : age }];
  }
  if (event.kind === "condemned" && (state === "suspect" || state === "abandoned")) {
    return [{ ...trust, state: "outdated" }];
  }
  if (event.kind === "abandoned" && state === "suspect") {
    return [{ ...trust, state: "abandoned", reason: event.reason }, "inquire"];
  }
  if (event.kind !== "joined-restore" || state !== "restoring") return [trust];
  // A snapshot in a restore is refilled, but counts no disk as missing. The exception is a snapshot
  // taken while the disk was being refilled in place of another directory, which is still missing.
  if (isFilling(earlier) && earlier.replaced?.dataId !== event.dataId) return [trust];
  return [{ ...trust, earlier: { state: "replaced", cause: ROLLED_BACK, replaced: null } }];
}

/** Handles evidence that the node has run on another disk, or on a later state of this one. */
function withOtherDisk(
  trust: Trust & Serving,
  { cause, life }: TrustEvent & { kind: "other-disk" },
): Outcome {
  const wasKnown = life !== null && trust.olderThan.includes(life.bootNumber);
  const olderThan = wasKnown || life === null || life.bootNumber === 0
    ? trust.olderThan
    : [...trust.olderThan, life.bootNumber].slice(-OLDER_THAN_MAX);
  const begun = { state: "replaced", cause, replaced: life, age: trust.age, olderThan } as const;
  // The ranges were taken for complete only because the disk seemed to be a founder's first.
  if (trust.age === "first" && life !== null) {
    return [{ ...begun, age: "blank" }, "forget", "refill"];
  }
  // A lagging peer may report a life for which the disk has already been refilled.
  if (!("cause" in trust)) return wasKnown ? [trust] : [begun, "refill"];
  // A refill has begun or ended. While it runs, track the latest life, which a doubt would name.
  const isLatest = isFilling(trust) && life !== null &&
    (trust.replaced === null || isLater(life, trust.replaced));
  if (isLatest) return [{ ...trust, replaced: life, olderThan }];
  return [olderThan === trust.olderThan ? trust : { ...trust, olderThan }];
}

/** The state itself or, while the node serves nothing, the state that it would resume. */
export function servingOf(trust: Trust): Serving {
  return "earlier" in trust ? trust.earlier : trust;
}

export function isFilling(state: Serving | Out): state is Filling {
  return FILLING.some((name) => name === state.state);
}

/**
 * False while the node waits for a peer's view of the membership. Its own view may list ranges that
 * it has given away while it ran on another disk.
 */
export function knowsItsRanges({ state }: Serving): boolean {
  return state !== "unconfirmed" && state !== "replaced";
}

/** True if the disk is trusted, except in ranges that `Holdings.isFilling` excludes. */
export function isTrusted(state: Serving): boolean {
  return state.state === "confirmed" || ("cause" in state && state.state !== "replaced");
}
