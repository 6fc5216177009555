/**
 * The grammar of late plots, in which `holder.ts` holds messages and disk accesses back. They have few
 * other faults, so that what is held reaches its milestone. The steps in braces are watched:
 *
 *     plot  = [weather]  round+
 *     round = [weakening]  writes  { harm*  requests  writes  reads }
 *           | [weakening]  writes  { [harm]  requests }  calm  [{ backup }]     for a reaping
 */
import { pick, shuffled } from "../../dynamo/types/random.ts";
import { FAULTS } from "../../faults/faults.ts";
import { chance, integer } from "../scenario/swarm_faults.ts";
import { FAMILIES, Grammar, HARMS, isIn, WEATHER, WELCOMES } from "./grammar.ts";
import { isOfReaping } from "./milestones.ts";
import { MOMENTS } from "./moments.ts";
import { type Draft, type Harm, type Plot, type Theme, timed } from "./plot.ts";

/** How the harm of a theme differs from one that hits one owner for some steps. */
const SHAPES: Partial<Record<Harm, Partial<Draft>>> = {
  join: { role: "spare" },
  wipe: { lasts: 0 },
  // It takes two missing disks to raise a doubt.
  unmount: { role: "holder", nodes: 2 },
};

const ONE_HOLDER = { role: "holder", nodes: 1 } as const;

export class LateGrammar extends Grammar {
  plotAbout(theme: Theme): Plot {
    const rounds = theme.until.some(isOfReaping)
      ? [
        this.weather(0.2, WEATHER, "member", Infinity),
        ...this.some([1, 1, 2], () => [this.reapingRound(theme)]),
      ]
      : [
        this.weather(0.8, FAMILIES.lags, "owner", 1),
        ...this.some([1, 2, 2], () => [this.busyRound(theme)]),
      ];
    return timed(this.random, rounds);
  }

  private busyRound(theme: Theme): Draft[] {
    const steps = [
      ...this.trouble(theme, pick(this.random, [3, 3, 5])),
      this.spread("writes", "change"),
      this.spread("reads", "medium"),
    ];
    // A backup is noticed only if gossip has had the time to spread the writes that it lacks.
    const gap = steps.some(({ does }) => does === "restore") ? "change" : "brief";
    return [...this.opening(gap), ...this.watched(theme, steps)];
  }

  /** The calm gives the reaping its time. A brief harm may meet one of its steps. */
  private reapingRound(theme: Theme): Draft[] {
    const { random } = this;
    const cue = { signs: [pick(random, MOMENTS.reaping)], nth: integer(random, 1, 8) };
    const harms = this.some([0, 0, 1], () => this.harm(HARMS));
    return [
      ...this.opening("brief"),
      ...this.watched(theme, this.trouble(theme, 3)),
      this.spread("reads", "change"),
      ...harms.map((harm): Draft => ({ ...harm, cue, gap: "brief", lasts: 1 })),
      this.spread("reads", "long"),
      ...chance(random, 0.6) ? this.backup() : [],
    ];
  }

  private opening(gap: Draft["gap"]): Draft[] {
    const weakenings = this.some([0, 0, 1], () => this.weakening());
    return [...weakenings.map((step) => ({ ...step, lasts: 2 })), { ...this.burst("writes"), gap }];
  }

  /** The theme's harms, and the requests that meet them. */
  private trouble({ harms, atOnce }: Theme, lasts: number): Draft[] {
    const usual = { role: "owner", nodes: 1, gap: "short", lasts } as const;
    return [
      ...this.some([atOnce ?? 1], () => this.oneOf([harms]))
        .map((does) => ({ ...usual, does, ...SHAPES[does], ...atOnce && ONE_HOLDER })),
      ...shuffled(this.random, [this.burst("writes"), this.burst("reads")]),
    ];
  }

  /** Peers ask a node on a backup for its records, while the answers that would expose it are late. */
  private backup(): Draft[] {
    const brief = { role: "member", gap: "short", lasts: 0 } as const;
    const welcome = this.some([0, 1, 1], () => this.oneOf([WELCOMES, ["disk-failing"]]));
    return this.watched({ favours: /^boot/, until: ["refilled"] }, [
      ...this.oneOf([["restore"]]).map((does) => ({ ...brief, does, nodes: 1, welcome })),
      ...this.oneOf([["repair"]]).map((does) => ({ ...brief, does, nodes: Infinity })),
      this.spread("reads", "medium"),
    ]);
  }

  /** The steps, and a `hold` that lasts as long as they do. */
  private watched({ favours, until }: Pick<Theme, "favours" | "until">, steps: Draft[]): Draft[] {
    // A second lost disk mostly overruns the fault budget, and leaves little to check.
    const isMild = steps.some((step) => isIn(FAMILIES.losses, step)) && chance(this.random, 0.67);
    const kinds = this.kinds.filter((kind) => !isMild || !FAULTS[kind].destroys);
    const holds = { favours, until, harmsMax: pick(this.random, [1, 1, 2]), kinds };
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
