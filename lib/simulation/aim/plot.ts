/**
 * A *plot* says what happens in an aimed run, without naming a node. `grammar.ts` draws one, and
 * `director.ts` plays it.
 *
 * A plot is a list of *rounds*, each about one key, and a round is a list of *steps*. A step sends
 * reads or writes, or causes a *disruption*: a fault, possibly in one of the special forms below. A
 * step names its nodes by *role*, such as "owner" (`roles.ts`). It may wait for a *cue*, which is a
 * moment of the protocol such as a fence (`moments.ts`).
 */
import type { ClusterConfig } from "../../dynamo/types/config.ts";
import { pick } from "../../dynamo/types/random.ts";
import { needsBackup } from "../../faults/fault_traits.ts";
import type { FaultKind } from "../../faults/faults.ts";
import type { SeededRandom } from "../../random/seeded.ts";
import { integer } from "../scenario/swarm_faults.ts";
import type { Milestone } from "./milestones.ts";
import type { Sign } from "./moments.ts";
import type { Role } from "./roles.ts";

/** The disruptions that are special forms of a fault, each with the kind of fault that it uses. */
const FORMS = {
  /** One node misses all replicated writes. */
  "lag": "loss",
  /** Every node misses some replicated writes. */
  "thin": "loss",
  /**
   * The two flaky forms hit only a few messages or disk accesses, so that long jobs fail halfway.
   */
  "flaky-link": "loss",
  "flaky-disk": "disk-failing",
  /** All accesses of one kind fail. If loads failed too, a change would never reach its store. */
  "failing-stores": "disk-failing",
  "failing-loads": "disk-failing",
  /** A node restarts again and again. */
  "crash-loop": "restart",
  /** A running node is removed. It goes on exchanging copies, but hears no gossip. */
  "ousted": "remove",
} as const;

export type Disruption = FaultKind | keyof typeof FORMS;

/** Returns the kind of fault that the disruption uses. */
export function faultKindOf(disruption: Disruption): FaultKind {
  return FORMS[disruption as keyof typeof FORMS] ?? disruption;
}

/** The mechanism that a late plot tests, such as hints or reaping: see `themes.ts`. */
export interface Theme {
  /** The disruptions that trigger the theme's mechanism. */
  readonly disruptions: readonly Disruption[];
  /**
   * If set, this many disruptions hit the nodes that acknowledged one write. By default, one
   * disruption hits any owner.
   */
  readonly atOnce?: number;
  /**
   * Matches the kinds of messages and disk accesses that are held most often, as `Holder.kindOf`
   * names them.
   */
  readonly favours: RegExp;
  readonly until: readonly Milestone[];
  /** The number of founders. By default N + 1, which leaves a stand-in or a successor. */
  readonly nodes?: number;
  /** The settings that the theme's mechanism needs. All other settings are drawn at random. */
  readonly config: Partial<ClusterConfig>;
  /**
   * True for a theme about the window of a job (`WINDOWS`). Its runs have mishaps, many keys and
   * the core's real limits, so that many keys are in the window at once. No rollback ends them.
   */
  readonly isWindow?: true;
}

export interface HoldOptions extends Pick<Theme, "favours" | "until"> {
  readonly kinds: readonly FaultKind[];
  readonly disruptionsMax: number;
}

interface StepAction {
  readonly does: Disruption | "writes" | "reads";
  readonly role: Role;
  /** The most nodes of the role that the step applies to. */
  readonly nodes: number;
  /** The step's cue: the step begins at the `nth` of these signs after the previous step. */
  readonly cue?: { readonly signs: readonly Sign[]; readonly nth: number };
  /**
   * Further disruptions that hit the step's nodes as the step ends, such as a partition after a
   * wipe.
   */
  readonly onReturn?: readonly Disruption[];
  /**
   * For a `hold` step, which messages and accesses are held while it lasts, and which faults may
   * come with them.
   */
  readonly holds?: HoldOptions;
}

/** A step whose times are not yet fixed. */
export interface Draft extends StepAction {
  /** The length of the pause between this step and the next. */
  readonly gap: keyof typeof GAPS_MS;
  /**
   * The number of steps for which this step lasts, itself included. With 0 it lasts at most 60 ms.
   */
  readonly lasts: number;
}

export interface Step extends StepAction {
  /**
   * The latest time at which the step begins. It begins then even without its cue, so a bug that
   * suppresses the cue cannot prevent it.
   */
  readonly dueMs: number;
  /**
   * The time at which the step's fault ends, or its last request is sent. A `restore` step begins
   * with the backup, and rolls the node back at this time.
   */
  readonly endMs: number;
  /** The longest that the step lasts, however early its cue comes. */
  readonly forMs: number;
}

/** The rounds of an aimed run. All steps of one round are aimed at the same key. */
export type Plot = readonly (readonly Step[])[];

/**
 * The shortest and longest pause of each kind between two steps. In order, they end: within a
 * request, after a request, after a timeout, after a membership change, and after every timer.
 */
const GAPS_MS = {
  short: [2, 40],
  brief: [40, 120],
  medium: [150, 700],
  change: [600, 1_000],
  long: [1_500, 3_000],
} as const;

/**
 * Gives the drafted steps their times. A fault ends when a later step is due, so its duration is
 * known as it begins. The first round holds the background faults.
 */
export function timed(random: SeededRandom, rounds: readonly (readonly Draft[])[]): Plot {
  const drafts = rounds.flat();
  const dues = [integer(random, 2, 400)];
  for (const { gap } of drafts) {
    const [minMs, maxMs] = GAPS_MS[gap];
    dues.push(integer(random, minMs, maxMs) + (dues.at(-1) as number));
  }
  const dueOf = (index: number): number => dues[Math.min(index, drafts.length)] as number;
  const steps = rounds.flatMap((round, number) =>
    round.map((draft) => {
      const { gap: _gap, lasts, ...action } = draft;
      const index = drafts.indexOf(draft);
      const forMs = lasts === 0 ? integer(random, 0, pick(random, [10, 60])) : Infinity;
      const step = {
        ...action,
        dueMs: dueOf(index),
        endMs: dueOf(index + Math.max(1, lasts)),
        forMs,
      };
      if (!needsBackup(action.does)) return { number, step };
      // A rollback's node is chosen when its backup is made, so the step moves to that time. That
      // is usually in this round, and otherwise in an earlier one.
      const from = pick(random, [number, number, 1, integer(random, 1, number)]);
      const earlier = rounds[from]?.filter((each) => drafts.indexOf(each) <= index) ?? [];
      const dueMs = dueOf(drafts.indexOf(pick(random, earlier))) - 1;
      const { cue: _cue, ...backup } = { ...action, role: "owner", forMs: Infinity } as const;
      return { number: from, step: { ...backup, dueMs, endMs: step.dueMs } };
    })
  ).toSorted((a, b) => a.step.dueMs - b.step.dueMs);
  return rounds.map((_, i) => steps.filter(({ number }) => number === i).map(({ step }) => step));
}
