/** A plot says what happens in an aimed run, without naming a node. `grammar.ts` draws one. */
import type { ClusterConfig } from "../../dynamo/types/config.ts";
import { pick } from "../../dynamo/types/random.ts";
import type { FaultKind } from "../../faults/faults.ts";
import type { SeededRandom } from "../../random/seeded.ts";
import { integer } from "../scenario/swarm_faults.ts";
import type { Milestone } from "./milestones.ts";
import type { Sign } from "./moments.ts";
import type { Role } from "./roles.ts";

/** Faults in a special form, each with its kind. */
export const FORMS = {
  /** One node gets no copies of writes. */
  "lag": "loss",
  /** Every node misses some. */
  "thin": "loss",
  /** These two hit few messages or accesses, so that long work fails in the middle. */
  "flaky-link": "loss",
  "flaky-disk": "disk-failing",
  /** A node restarts again and again. */
  "crash-loop": "restart",
  /** A running node is removed. It goes on exchanging copies, but hears no gossip. */
  "ousted": "remove",
} as const;

export type Harm = FaultKind | keyof typeof FORMS;

/** What a late plot is about: see `themes.ts`. */
export interface Theme {
  /** The harms that set its mechanism going. */
  readonly harms: readonly Harm[];
  /** So many of them hit the holders of one write. By default, one hits any owner. */
  readonly atOnce?: number;
  /** Matches the kinds that are held most often, as `Holder` names them. */
  readonly favours: RegExp;
  readonly until: readonly Milestone[];
  /** The number of founders. By default N + 1, which leaves a stand-in or a successor. */
  readonly nodes?: number;
  /** The settings that its mechanism needs. The others are drawn. */
  readonly config: Partial<ClusterConfig>;
}

export interface Holding extends Pick<Theme, "favours" | "until"> {
  readonly kinds: readonly FaultKind[];
  readonly harmsMax: number;
}

interface Deed {
  readonly does: Harm | "writes" | "reads";
  readonly role: Role;
  /** How many nodes of the role it takes, at most. */
  readonly nodes: number;
  /** Its moment: the `nth` of these signs since the step before. */
  readonly cue?: { readonly signs: readonly Sign[]; readonly nth: number };
  /** Further harms that its nodes meet as it ends, such as a partition after a wipe. */
  readonly welcome?: readonly Harm[];
  /** For a `hold`: what is held while the step lasts, and the faults that may come with it. */
  readonly holds?: Holding;
}

/** A step before it has its times. */
export interface Draft extends Deed {
  /** The pause after it. */
  readonly gap: keyof typeof GAPS_MS;
  /** For how many steps it lasts, itself included. 0: for an instant. */
  readonly lasts: number;
}

export interface Step extends Deed {
  /** It is taken at this time at the latest, so a bug that suppresses its moment does not stop it. */
  readonly dueMs: number;
  /** When its fault ends, or its last request is sent. A `restore` begins with its backup. */
  readonly endMs: number;
  /** It lasts at most this long, however early its moment comes. */
  readonly forMs: number;
}

/** The steps of a round are about one key. */
export type Plot = readonly (readonly Step[])[];

/** Within a request; past one; past a timeout; past a change of members; past every timer. */
const GAPS_MS = {
  short: [2, 40],
  brief: [40, 120],
  medium: [150, 700],
  change: [600, 1_000],
  long: [1_500, 3_000],
} as const;

/**
 * Gives the steps their times. A fault ends when a later step is due, so its duration is known as it
 * begins. The first round is the weather.
 */
export function timed(random: SeededRandom, rounds: readonly (readonly Draft[])[]): Plot {
  const drafts = rounds.flat();
  const dues = [integer(random, 2, 400)];
  for (const { gap } of drafts) {
    const [least, most] = GAPS_MS[gap];
    dues.push(integer(random, least, most) + (dues.at(-1) as number));
  }
  const dueOf = (index: number): number => dues[Math.min(index, drafts.length)] as number;
  const steps = rounds.flatMap((round, number) =>
    round.map((draft) => {
      const { gap: _gap, lasts, ...deed } = draft;
      const index = drafts.indexOf(draft);
      const forMs = lasts === 0 ? integer(random, 0, pick(random, [10, 60])) : Infinity;
      const step = {
        ...deed,
        dueMs: dueOf(index),
        endMs: dueOf(index + Math.max(1, lasts)),
        forMs,
      };
      if (deed.does !== "restore") return { number, step };
      // Its node is chosen when the backup is made: mostly in this round, else in any earlier one.
      const from = pick(random, [number, number, 1, integer(random, 1, number)]);
      const earlier = rounds[from]?.filter((each) => drafts.indexOf(each) <= index) ?? [];
      const dueMs = dueOf(drafts.indexOf(pick(random, earlier))) - 1;
      const { cue: _cue, ...backup } = { ...deed, role: "owner", forMs: Infinity } as const;
      return { number: from, step: { ...backup, dueMs, endMs: step.dueMs } };
    })
  ).toSorted((a, b) => a.step.dueMs - b.step.dueMs);
  return rounds.map((_, i) => steps.filter(({ number }) => number === i).map(({ step }) => step));
}
