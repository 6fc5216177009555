/**
 * Draws *late plots*, in which `holder.ts` holds messages and disk accesses back. They have few
 * other faults, so that a held message's milestone is reached. The holder is active during the
 * steps in braces. The second form of a round is for themes about reaping:
 *
 *     plot  = [background]  round+
 *     round = [weakening]  writes  { disruption*  requests  writes  reads }
 *           | [weakening]  writes  { [disruption]  requests }  calm  [{ rollback }]
 */
import { pick, shuffled } from "../../dynamo/types/random.ts";
import { FAULTS } from "../../faults/fault_table.ts";
import { needsBackup } from "../../faults/fault_traits.ts";
import { chance, integer } from "../scenario/swarm_faults.ts";
import { BACKGROUND_FAULTS, DISRUPTIONS, FAMILIES, Grammar, isIn, ON_RETURN } from "./grammar.ts";
import { isOfReaping } from "./milestones.ts";
import { MOMENTS } from "./moments.ts";
import { type Disruption, type Draft, type Plot, type Theme, timed } from "./plot.ts";

/**
 * The disruptions of a theme that differ from the default, which hits one owner for several steps.
 */
const SHAPES: Partial<Record<Disruption, Partial<Draft>>> = {
  join: { role: "spare" },
  wipe: { lasts: 0 },
  // Two nodes are unmounted, because it takes two missing disks to raise a doubt.
  unmount: { role: "holder", nodes: 2 },
};

const ONE_HOLDER = { role: "holder", nodes: 1 } as const;

export class LateGrammar extends Grammar {
  plotAbout(theme: Theme): Plot {
    const rounds = theme.until.some(isOfReaping)
      ? [
        this.background(0.2, BACKGROUND_FAULTS, "member", Infinity),
        ...this.some([1, 1, 2], () => [this.reapingRound(theme)]),
      ]
      : [
        this.background(0.8, FAMILIES.lags, "owner", 1),
        ...this.some([1, 2, 2], () => [this.busyRound(theme)]),
      ];
    return timed(this.random, rounds);
  }

  private busyRound(theme: Theme): Draft[] {
    const steps = [
      ...this.themeSteps(theme, pick(this.random, [3, 3, 5])),
      this.spread("writes", "change"),
      this.spread("reads", "medium"),
    ];
    // A rollback is noticed only if gossip has had time to spread the writes that the backup lacks,
    // so the pause is longer then.
    const gap = steps.some(({ does }) => needsBackup(does)) ? "change" : "brief";
    return [...this.opening(gap), ...this.withHolds(theme, steps)];
  }

  /**
   * Draws a round for a theme about reaping. It ends with a calm period in which tombstones can be
   * reaped. A brief disruption may hit one step of that reaping.
   */
  private reapingRound(theme: Theme): Draft[] {
    const { random } = this;
    const cue = { signs: [pick(random, MOMENTS.reaping)], nth: integer(random, 1, 8) };
    const disruptions = this.some([0, 0, 1], () => this.disruption(DISRUPTIONS));
    return [
      ...this.opening("brief"),
      ...this.withHolds(theme, this.themeSteps(theme, 3)),
      this.spread("reads", "change"),
      ...disruptions.map((disruption): Draft => ({ ...disruption, cue, gap: "brief", lasts: 1 })),
      this.spread("reads", "long"),
      ...!theme.isWindow && chance(random, 0.6) ? this.rollbackSteps() : [],
    ];
  }

  private opening(gap: Draft["gap"]): Draft[] {
    const weakenings = this.some([0, 0, 1], () => this.weakening());
    return [...weakenings.map((step) => ({ ...step, lasts: 2 })), { ...this.burst("writes"), gap }];
  }

  /** Draws the theme's disruptions, followed by reads and writes that run into them. */
  private themeSteps({ disruptions, atOnce }: Theme, lasts: number): Draft[] {
    const usual = { role: "owner", nodes: 1, gap: "short", lasts } as const;
    return [
      ...this.some([atOnce ?? 1], () => this.oneOf([disruptions]))
        .map((does) => ({ ...usual, does, ...SHAPES[does], ...atOnce && ONE_HOLDER })),
      ...shuffled(this.random, [this.burst("writes"), this.burst("reads")]),
    ];
  }

  /**
   * Draws steps in which peers ask a rolled-back node for its records, while the answers that would
   * reveal the rollback are held.
   */
  private rollbackSteps(): Draft[] {
    const brief = { role: "member", gap: "short", lasts: 0 } as const;
    const onReturn = this.some([0, 1, 1], () => this.oneOf([ON_RETURN, ["disk-failing"]]));
    return this.withHolds({ favours: /^boot/, until: ["refilled"] }, [
      ...this.oneOf([["restore"]]).map((does) => ({ ...brief, does, nodes: 1, onReturn })),
      ...this.oneOf([["repair"]]).map((does) => ({ ...brief, does, nodes: Infinity })),
      this.spread("reads", "medium"),
    ]);
  }

  /** Returns the steps, preceded by a `hold` step that lasts as long as they do. */
  private withHolds({ favours, until }: Pick<Theme, "favours" | "until">, steps: Draft[]): Draft[] {
    // If the steps already destroy a disk, the holder usually may not destroy another. That would
    // overrun the fault budget, and leave little to check.
    const isMild = steps.some((step) => isIn(FAMILIES.losses, step)) && chance(this.random, 0.67);
    const kinds = this.kinds.filter((kind) => !isMild || !FAULTS[kind].destroys);
    const holds = { favours, until, disruptionsMax: pick(this.random, [1, 1, 2]), kinds };
    const lasts = 1 + steps.length;
    return [{ does: "hold", role: "member", nodes: 1, gap: "short", lasts, holds }, ...steps];
  }

  private burst(does: "reads" | "writes"): Draft {
    return { ...this.requests(does), gap: "brief", lasts: 0 };
  }

  private spread(does: "reads" | "writes", gap: Draft["gap"]): Draft {
    return { ...this.requests(does), gap, lasts: 1 };
  }
}
