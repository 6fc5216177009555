/**
 * Draws the plots of aimed runs (`plot.ts`). A quorum hides any single fault. So most bugs show
 * only if a write is left with few copies, something happens to those copies, and a read follows:
 *
 *     plot  = background*  round+  [ending]
 *     round = weakening*  writes  [writes]  [hiding]  (disruption [follow-up])*
 *             [restarts]  [repair]  reads
 *
 * A *background* fault lasts for the entire run. A *weakening* keeps the next writes from an owner,
 * and a *hiding* makes a good copy unreachable. A step between the first writes and the reads may
 * wait for a cue, and so may further requests. An entry that a list has twice is drawn twice as
 * often.
 */
import { pick } from "../../dynamo/types/random.ts";
import type { FaultKind } from "../../faults/faults.ts";
import type { SeededRandom } from "../../random/seeded.ts";
import { chance, integer } from "../scenario/swarm_faults.ts";
import { BACKGROUND_SIGNS, MOMENTS, type Sign } from "./moments.ts";
import { type Disruption, type Draft, faultKindOf, type Plot, timed } from "./plot.ts";
import type { Role } from "./roles.ts";

type Family = readonly Disruption[];

/** Returns a list in which each entry appears as many times as its weight, for use with `pick`. */
function weighted<T extends string>(weights: Partial<Record<T, number>>): T[] {
  return Object.entries(weights).flatMap(([each, weight]) =>
    Array<T>(weight as number).fill(each as T)
  );
}

const STOPS = { crash: 2, kill: 1, pause: 1, partition: 1, restart: 1 };
const DISK_FAULTS = { "disk-failing": 2, "disk-full": 2, "key-limit": 1, "disk-slow": 1 };
const LOSSES = { wipe: 2, restore: 3, revert: 2, unmount: 2, "disk-corrupt": 2 };
const CHANGES = { join: 2, leave: 1, remove: 2, replace: 1 };
const NOISE = {
  loss: 1,
  duplicate: 2,
  delay: 2,
  reorder: 1,
  clog: 2,
  "partition-oneway": 1,
  flapping: 1,
  priorities: 1,
  bandwidth: 1,
  "slow-node": 1,
  "clock-skew": 1,
  "clock-jump": 1,
};

/** The kinds that a plot draws only in steps of their own, or after another fault. */
type Unweighted = "return" | "accept-loss" | "hold" | "repair";
// Every other kind of fault needs a weight in a family, or no aimed run would ever draw it.
({ ...STOPS, ...DISK_FAULTS, ...LOSSES, ...CHANGES, ...NOISE }) satisfies Record<
  Exclude<FaultKind, Unweighted>,
  number
>;

export const FAMILIES = {
  lags: weighted<Disruption>({ lag: 1, thin: 1 }),
  stops: weighted<Disruption>(STOPS),
  diskFaults: weighted<Disruption>(DISK_FAULTS),
  losses: weighted<Disruption>(LOSSES),
  changes: weighted<Disruption>(CHANGES),
  noise: weighted<Disruption>(NOISE),
};

function families(weights: Partial<Record<keyof typeof FAMILIES, number>>): Family[] {
  return weighted(weights).map((name) => FAMILIES[name]);
}

const WEAKENINGS = families({ lags: 4, stops: 2, diskFaults: 2, noise: 1 });
export const DISRUPTIONS = families({ stops: 2, losses: 4, changes: 3, diskFaults: 1, noise: 1 });
/**
 * The faults that may last for an entire run. Requests succeed in spite of them, even if they
 * affect all links.
 */
export const BACKGROUND_FAULTS = weighted<Disruption>({
  duplicate: 2,
  reorder: 2,
  priorities: 1,
  "clock-skew": 1,
  "flaky-link": 1,
});

/** For each disruption, the disruptions that may follow it on the same node. */
const FOLLOW_UPS: Partial<Record<Disruption, Family>> = {
  join: ["leave", "lag"],
  leave: ["join"],
  remove: ["return"],
  replace: ["return"],
  unmount: ["accept-loss", "remove"],
  wipe: ["unmount", "accept-loss", "restart", "disk-failing"],
  restore: ["restart", "kill"],
  revert: ["restart", "partition"],
  "disk-corrupt": ["leave", "restart"],
};

/** The disruptions that may hit a node just as it comes back on another disk. */
export const ON_RETURN = weighted<Disruption>({
  partition: 2,
  kill: 2,
  "flaky-disk": 1,
  "disk-failing": 2,
});

const TARGETS = [
  ...weighted<Role>({ owner: 4, "first owner": 1, holder: 2, coordinator: 1, "stand-in": 1 }),
  ...weighted<Role>({ sender: 1, receiver: 1, "last hit": 1 }),
];
const GAPS = weighted<Draft["gap"]>({ short: 2, medium: 5, long: 1 });

export class Grammar {
  /**
   * True if the plot has many disruptions, some on several nodes at once. A plot with few stays
   * within the fault budget more often, which leaves more to check.
   */
  private readonly isWild: boolean;

  /**
   * `kinds` lists the kinds of faults that may occur. With `isChurn`, every round changes the
   * membership.
   */
  constructor(
    protected readonly random: SeededRandom,
    protected readonly kinds: readonly FaultKind[],
    private readonly isChurn: boolean,
  ) {
    this.isWild = chance(random, 0.3);
  }

  plot(): Plot {
    const background = [
      ...this.background(0.45, BACKGROUND_FAULTS, "member", Infinity),
      ...this.background(0.22, ["flaky-disk"], "member", Infinity),
      ...this.background(
        0.55,
        ["lag", "lag", "thin"],
        pick(this.random, ["owner", "owner", "spare"]),
        1,
      ),
      ...this.background(0.2, FAMILIES.diskFaults, "owner", 1),
      ...this.background(0.12, ["unmount"], "owner", 1),
      ...this.background(0.15, ["crash-loop"], "member", pick(this.random, [1, 2])),
    ];
    const rounds = this.some([1, 2, 3, 4, 5], () => [this.round()]);
    return timed(this.random, [background, ...rounds, this.ending()]);
  }

  private ending(): Draft[] {
    if (!chance(this.random, 0.25)) {
      // This ending tests that the cluster remembers a loss across restarts, until the loss is
      // accepted.
      return this.isWild ? [...this.restarts(), ...this.disruption([["accept-loss"]])] : [];
    }
    // This ending rolls a node back after a long pause, in which tombstones are reaped, so that its
    // backup is outdated.
    const writes = { ...this.requests("writes"), gap: "long" } as const;
    return [writes, ...this.disruption([["restore"]], "owner"), this.requests("reads")];
  }

  /** With this probability, draws a fault from `family` that lasts for the entire run. */
  protected background(probability: number, family: Family, role: Role, nodes: number): Draft[] {
    return (chance(this.random, probability) ? this.oneOf([family]) : [])
      .map((does) => ({ does, role, nodes, gap: "short", lasts: Infinity }));
  }

  private round(): Draft[] {
    const { random } = this;
    const weakenings = this.some([0, 1, 1, 1, 1, 1, 2], () => this.weakening());
    const steps = [
      ...this.some([1, 1, 1, 2], () => [this.requests("writes")]),
      ...chance(random, 0.35) ? this.hiding() : [],
      ...this.isChurn ? this.disruption([FAMILIES.changes]) : [],
      ...this.some(
        this.isWild ? [1, 2, 2, 3, 4] : [1, 1, 1, 2],
        () => this.disruption(DISRUPTIONS),
      ),
      ...chance(random, 0.2) ? this.restarts() : [],
    ].flatMap((step, i, all) => {
      const before = all[i - 1];
      const meanwhile = this.requests(pick(random, ["writes", "writes", "reads"]));
      return [
        before !== undefined && chance(random, 0.3) ? this.cued(step, before) : step,
        ...chance(random, isIn(FAMILIES.changes, step) ? 0.5 : 0.15)
          ? [this.cued(meanwhile, step)]
          : [],
      ];
    });
    const isRepaired = this.kinds.includes("repair") && chance(random, 0.12);
    const repairs = isRepaired ? this.disruption([["repair"]], "owner") : [];
    return [...weakenings, ...steps, ...repairs, { ...this.requests("reads"), lasts: 1 }];
  }

  protected requests(does: "reads" | "writes"): Draft {
    const { random } = this;
    return {
      does,
      role: pick(random, ["member", "member", "member", "owner", "last hit", "stand-in"]),
      nodes: pick(random, [1, Infinity, Infinity, Infinity]),
      gap: pick(random, GAPS),
      lasts: pick(random, [0, 0, 0, 1, 2]),
    };
  }

  /** Draws a fault that keeps the next writes from reaching an owner. */
  protected weakening(): Draft[] {
    const { random } = this;
    return this.oneOf(WEAKENINGS).map((does) => ({
      does,
      role: pick(random, ["owner", "owner", "first owner", "member"]),
      nodes: does !== "thin" && chance(random, 0.25) ? integer(random, 2, 3) : 1,
      gap: pick(random, ["short", "short", "medium"]),
      lasts: pick(random, does === "thin" ? [2, 6, 16] : [2, 2, 2, 3, 4, 6, 12]),
    }));
  }

  /**
   * Draws a fault that makes a node with a good copy unavailable, so that repairs cannot use that
   * copy.
   */
  private hiding(): Draft[] {
    const lasts = integer(this.random, 3, 8);
    return this.oneOf([[...FAMILIES.stops, "disk-failing", "disk-failing"]]).map((does) => ({
      does,
      role: "holder",
      nodes: 1,
      gap: "short",
      lasts,
    }));
  }

  /** Draws restarts of several nodes, which reveal state that the nodes kept only in memory. */
  private restarts(): Draft[] {
    const nodes = pick(this.random, [2, Infinity, Infinity]);
    return this.oneOf([["restart"]]).map((does) => ({
      does,
      role: "member",
      nodes,
      gap: "medium",
      lasts: 0,
    }));
  }

  protected disruption(families: readonly Family[], role = pick(this.random, TARGETS)): Draft[] {
    const { random } = this;
    return this.oneOf(families).flatMap((does) => {
      const isBrief = chance(random, does === "wipe" ? 0.8 : 0.2);
      const isWide = this.isWild &&
        chance(random, does === "wipe" || does === "unmount" ? 0.5 : 0.2);
      const wideRole = pick<Role>(random, ["owner", "owner", "holder"]);
      const memberRole = isWide ? wideRole : role;
      const disruption: Draft = {
        does,
        role: does === "join" && role !== "last hit" ? "spare" : memberRole,
        nodes: isWide ? pick(random, [2, Infinity]) : 1,
        gap: pick(random, FAMILIES.changes.includes(does) ? ["medium", "medium", "change"] : GAPS),
        lasts: isBrief ? 0 : pick(random, this.isWild ? [1, 2, 3, 4, 8, 16] : [1, 2, 3, 3, 4, 8]),
        onReturn: FAMILIES.losses.includes(does) && chance(random, 0.5)
          ? this.oneOf([ON_RETURN])
          : [],
      };
      return [
        disruption,
        ...chance(random, 0.3) ? this.disruption([FOLLOW_UPS[does] ?? []], "last hit") : [],
      ];
    });
  }

  /**
   * Returns the step with a cue: often a sign that the step `before` is likely to cause, and
   * otherwise random signs of background work. Usually the step is also aimed at the sender or
   * receiver of that cue.
   */
  private cued(step: Draft, before: Draft): Draft {
    const { random } = this;
    const likely = signsCausedBy(before);
    const signs = likely.length > 0 && chance(random, 0.65)
      ? [pick(random, likely)]
      : BACKGROUND_SIGNS.filter(() => chance(random, 0.5));
    const isRecast = step.role !== "spare" && chance(random, 0.6);
    const role = isRecast ? pick<Role>(random, ["sender", "receiver"]) : step.role;
    return { ...step, role, cue: { signs, nth: pick(random, [1, 1, 2, 3, 8]) } };
  }

  /**
   * Draws one of the families, and then one disruption from it. Returns nothing if the run allows
   * none of them.
   */
  protected oneOf(families: readonly Family[]): Disruption[] {
    const isAllowed = (disruption: Disruption): boolean =>
      this.kinds.includes(faultKindOf(disruption));
    const allowed = families.map((family) => family.filter(isAllowed))
      .filter((family) => family.length > 0);
    return allowed.length === 0 ? [] : [pick(this.random, pick(this.random, allowed))];
  }

  protected some<T>(counts: readonly number[], draw: () => T[]): T[] {
    return Array.from({ length: pick(this.random, counts) }, draw).flat();
  }
}

/** Returns the signs of the moments that this step is likely to bring about. */
function signsCausedBy(step: Draft): readonly Sign[] {
  if (step.does === "writes") return MOMENTS.write;
  if (isIn(FAMILIES.changes, step)) {
    return ["range.keys", "range.keys recovery", ...MOMENTS.transfer];
  }
  return isIn(FAMILIES.losses, step) ? MOMENTS.refill : [];
}

export function isIn(family: Family, { does }: Draft): boolean {
  return family.some((disruption) => disruption === does);
}
