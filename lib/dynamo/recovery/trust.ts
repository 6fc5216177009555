/**
 * How far this node's disk is trusted. With R + W > N, a replica that has lost acknowledged writes and
 * answers "absent" makes them disappear. So a disk counts only while it is known to be the one that its
 * node was last seen with, or has been filled again.
 *
 * Only {@link next} makes a new state. `docs/design.md` has its table, which `trust_test.ts` walks.
 */
import type { RecoveryCause } from "../types/boot.ts";
import type { Life } from "../types/life.ts";
import { isLater } from "./lives.ts";

/**
 * What the disk's era is worth (`disk_age.ts`).
 *
 * - `first`: the initial configuration calls it a founder's first disk. Peers may know better.
 * - `blank`: it has not met the cluster's era, so its own says nothing.
 * - `new`: it has, and holds nothing from an earlier start.
 * - `used`: it may be an old backup.
 */
export type Age = "first" | "blank" | "new" | "used";

/** After a restart the disk may be a backup, until a peer remembers it and none remembers more. */
const CHECKING = ["unconfirmed", "alone", "answered", "remembered"] as const;
/** The disk is not the last one of its node. It waits for a view of the cluster, and then copies. */
const FILLING = ["replaced", "registering", "refilling"] as const;

interface Refill<Name> {
  readonly state: Name;
  readonly cause: RecoveryCause;
  /** The last known life of the disk whose place this one has; null if none is known to have existed. */
  readonly replaced: Life | null;
}

type Filling = Refill<(typeof FILLING)[number]>;
type Serving =
  | { readonly state: (typeof CHECKING)[number] | "whole" }
  | Filling
  /** It has copied all, so what peers remember of earlier disks does not matter. */
  | Refill<"copied" | "refilled">;

/**
 * The disk takes part in nothing. It waits for the others of its backup (`restore.ts`), may be older than
 * the last reaping (`disk_age.ts`), or is of an earlier timeline (`timelines.ts`).
 */
interface Out {
  readonly state: "restoring" | "suspect" | "abandoned" | "outdated";
  readonly reason: string;
  readonly earlier: Serving;
}

export type Trust = (Serving | Out) & {
  readonly age: Age;
  /** The boot numbers of the last lives of its node that this disk was found to lack. */
  readonly olderThan: readonly number[];
};

export type TrustEvent =
  | { readonly kind: keyof typeof STEPS | "dated" | "condemned" }
  | { readonly kind: "other-disk"; readonly cause: RecoveryCause; readonly life: Life | null }
  | { readonly kind: "behind" | "abandoned"; readonly reason: string }
  | { readonly kind: "restored"; readonly dataId: string }
  | { readonly kind: "cleared"; readonly isEmpty: boolean };

/**
 * - `forget`: no range was ever complete on this disk.
 * - `refill`: all ranges are to be copied from their other owners.
 * - `fence`, `register`: see `lost_fences.ts` and `registration.ts`.
 * - `report`: people are told of the new state.
 * - `inquire`: see `disk_age.ts`.
 */
export type TrustEffect = "forget" | "refill" | "fence" | "register" | "report" | "inquire";

type Step = readonly [from: readonly Serving["state"][], to: Serving["state"], ...TrustEffect[]];

/** The events that change nothing but the name of the state. */
const STEPS = {
  "answered": [[["unconfirmed", "alone"], "answered"]],
  "unanswered": [[["unconfirmed"], "alone"]],
  "remembered": [[["unconfirmed", "alone", "answered"], "remembered"]],
  "told": [[["remembered"], "whole"], [["replaced"], "registering", "fence"]],
  "all-answered": [[CHECKING, "whole"]],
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
    case "restored":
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
  if (event.kind !== "restored" || state !== "restoring") return [trust];
  // A snapshot of a new disk that was being filled still has to make up for the one before.
  if (isFilling(earlier) && earlier.replaced?.dataId !== event.dataId) return [trust];
  return [{ ...trust, earlier: { state: "replaced", cause: "restored", replaced: null } }];
}

function withOtherDisk(
  trust: Trust & Serving,
  { cause, life }: TrustEvent & { kind: "other-disk" },
): Outcome {
  const wasKnown = life !== null && trust.olderThan.includes(life.bootNumber);
  const olderThan = wasKnown || life === null || life.bootNumber === 0
    ? trust.olderThan
    : [...trust.olderThan, life.bootNumber].slice(-OLDER_THAN_MAX);
  const begun = { state: "replaced", cause, replaced: life, age: trust.age, olderThan } as const;
  if (trust.age === "first" && life !== null) {
    return [{ ...begun, age: "blank" }, "forget", "refill"];
  }
  // A peer that lags may still tell of a life that an earlier refill has made up for.
  if (!("cause" in trust)) return wasKnown ? [trust] : [begun, "refill"];
  const isLatest = isFilling(trust) && life !== null &&
    (trust.replaced === null || isLater(life, trust.replaced));
  if (isLatest) return [{ ...trust, replaced: life, olderThan }];
  return [olderThan === trust.olderThan ? trust : { ...trust, olderThan }];
}

/** The state that counts once the disk's age is no longer in question. */
export function servingOf(trust: Trust): Serving {
  return "earlier" in trust ? trust.earlier : trust;
}

export function isFilling(state: Serving | Out): state is Filling {
  return FILLING.some((name) => name === state.state);
}

/** Whether the node can know which ranges it owns: an earlier disk of it may have given some up. */
export function knowsItsRanges({ state }: Serving): boolean {
  return state !== "unconfirmed" && state !== "replaced";
}

/** Whether each range counts for reads that is not being copied. */
export function counts(state: Serving): boolean {
  return state.state === "whole" || ("cause" in state && state.state !== "replaced");
}
