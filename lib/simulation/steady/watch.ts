/**
 * Judges a cluster's background work while the load runs. At the end of a run the clients have
 * stopped, so the other checkers cannot see work that starves only under load.
 *
 * From time to time the watch lists the cluster's open obligations (`obligations.ts`), and gives
 * each new one its deadline. An obligation that every later survey has found too, up to the
 * deadline, is overdue. A disturbance (`calm.ts`) cancels all deadlines.
 *
 * The watch only reads the simulation, between two of its steps. So it changes no trace.
 */
import { copyFields } from "../../copy_fields.ts";
import { US_PER_MS, usOf } from "../../faults/link_rules.ts";
import { spreadMs } from "../../health/time_bounds.ts";
import { formatSeconds } from "../../text/format.ts";
import type { RunRecord } from "../record/run_record.ts";
import type { Scenario } from "../scenario/scenario.ts";
import type { History } from "../workload/history.ts";
import { activeReplicasOf } from "../world/running.ts";
import type { World } from "../world/world.ts";
import { type Weather, weatherOf, whyNotPrompt } from "./calm.ts";
import {
  type Duty,
  movesUnfinished,
  type Obligations,
  outagesUnnoticed,
  upkeepLeft,
} from "./obligations.ts";
import { oversizedState } from "./state_size.ts";

/** What the watch judges: a duty, the size of the nodes' state, or the absence of suspicions. */
export type Subject = Duty | "state" | "calm";

/** How many cases of one subject the watch has judged, and its first findings. */
interface Judged {
  readonly examined: number;
  readonly findings: readonly string[];
}

/**
 * A period in which all members ran and knew of each other. No range was to be moved or refilled,
 * and no record was damaged.
 */
interface Calm {
  readonly from: number;
  readonly to: number;
  readonly members: readonly string[];
}

/** What the watch needs of the run's driver. The load runs during the phase `safety`. */
interface Progress {
  readonly phase: string;
  readonly history: History;
  readonly record: RunRecord;
}

/** The obligations that one survey was the first to find. */
interface Batch extends Obligations {
  /** The number of obligations in the batch, including those that have been met. */
  readonly count: number;
  readonly foundAt: number;
}

const FINDINGS_MAX = 10;
/** The least time between two surveys of the disks, in request timeouts. */
const SURVEY_TIMEOUTS = 5;
/** The virtual time that each record adds to the time between surveys, which keeps them cheap. */
const SURVEY_US_PER_RECORD = 10_000;
/** The time between two measurements of the nodes' state, in request timeouts. */
const STATE_TIMEOUTS = 60;

export class SteadyWatch {
  /**
   * The virtual time from which the next {@link look} is due; infinite if nothing can be judged.
   */
  nextAt: number;
  readonly calms: Calm[] = [];
  private lookedAt = 0;
  private readonly judged = new Map<Subject, Judged>();
  private batches: Batch[] = [];
  /** The last look's weather and its beginning. If either has changed, the deadlines are void. */
  private weather: Weather = "calm";
  private since = 0;
  private surveyAt = 0;
  private stateAt = 0;

  constructor(private readonly scenario: Scenario) {
    const canJudge = scenario.config.gossipIntervalMs > 0 && whyNotPrompt(scenario) === null;
    this.nextAt = canJudge ? 0 : Infinity;
  }

  clone(): SteadyWatch {
    return copyFields<SteadyWatch>(this, new SteadyWatch(this.scenario));
  }

  verdictOn(subject: Subject): Judged {
    return this.judged.get(subject) ?? { examined: 0, findings: [] };
  }

  look(world: World, progress: Progress): void {
    const { config } = this.scenario;
    const { now, disturbedUntil } = world;
    const lastLookAt = this.lookedAt;
    this.lookedAt = now;
    this.nextAt = now + usOf(config.timeoutMs);
    const weather = weatherOf(world);
    if (weather !== this.weather || disturbedUntil !== this.since) {
      this.weather = weather;
      this.since = disturbedUntil;
      this.batches = [];
      this.surveyAt = now;
    }
    const hasSpread = weather === "calm" && now >= disturbedUntil + usOf(spreadMs(config));
    if (hasSpread) this.note("calm", 1);
    if (progress.phase !== "safety" || weather === "disturbed") return;
    if (weather === "outage") return this.follow([outagesUnnoticed(world)], now);
    const moves = movesUnfinished(world);
    // The other bounds count from the end of a move, so a move that never ends must be a finding.
    if (moves.open.length > 0) {
      this.batches = this.batches.filter(({ duty }) => duty === "move");
      this.surveyAt = now;
      return this.follow([moves], now);
    }
    const isWhole = world.machines.every(({ disk }) => !disk.hasDamage);
    if (hasSpread && isWhole) this.noteCalm(world, lastLookAt);
    const isOverdue = this.batches.some((batch) => batch.open.length > 0 && now >= dueAt(batch));
    if (isOverdue || now >= this.surveyAt) this.survey(world, progress);
  }

  /** Extends the last calm period if it lasted until the last look, or else begins a new one. */
  private noteCalm({ now, machines }: World, lastLookAt: number): void {
    const last = this.calms.at(-1);
    if (last?.to === lastLookAt && last.from >= this.since) {
      this.calms[this.calms.length - 1] = { ...last, to: now };
    } else {
      const members = activeReplicasOf(machines).map(({ self }) => self);
      this.calms.push({ from: now, to: now, members });
    }
  }

  private survey(world: World, { history, record }: Progress): void {
    const { now, machines } = world;
    const timeoutUs = usOf(this.scenario.config.timeoutMs);
    const records = machines.reduce((sum, { disk }) => sum + disk.size, 0);
    this.follow(upkeepLeft(world), now);
    this.surveyAt = now + Math.max(SURVEY_TIMEOUTS * timeoutUs, records * SURVEY_US_PER_RECORD);
    if (now < Math.max(this.stateAt, this.since) + STATE_TIMEOUTS * timeoutUs) return;
    this.stateAt = now;
    const oversized = oversizedState(world, history, record);
    this.note("state", 1, oversized.map((each) => `at ${timeOf(now)}, ${each}`));
  }

  /** Compares a survey with the earlier ones, and judges the obligations whose time is up. */
  private follow(survey: readonly Obligations[], now: number): void {
    const open = new Set(survey.flatMap(({ open }) => open));
    const earlier = this.batches
      .map((batch) => ({ ...batch, open: batch.open.filter((each) => open.has(each)) }));
    const known = new Set(earlier.flatMap(({ open }) => open));
    const added = survey.map((all) => {
      const fresh = all.open.filter((each) => !known.has(each));
      return { ...all, open: fresh, count: fresh.length, foundAt: now };
    });
    this.batches = [];
    for (const batch of [...earlier, ...added]) {
      if (now >= dueAt(batch)) this.judge(batch);
      else if (batch.count > 0) this.batches.push(batch);
    }
  }

  private judge({ duty, open, count, foundAt, withinMs }: Batch): void {
    const allowed = formatSeconds(withinMs);
    const overdue = open.slice(0, FINDINGS_MAX).map((each) =>
      `${each}, from ${timeOf(foundAt)} on and for longer than the ${allowed} allowed`
    );
    this.note(duty, count, overdue);
  }

  private note(subject: Subject, examined: number, findings: readonly string[] = []): void {
    const soFar = this.verdictOn(subject);
    this.judged.set(subject, {
      examined: soFar.examined + examined,
      findings: [...soFar.findings, ...findings].slice(0, FINDINGS_MAX),
    });
  }
}

function dueAt({ foundAt, withinMs }: Batch): number {
  return foundAt + usOf(withinMs);
}

function timeOf(us: number): string {
  return `${Math.round(us / US_PER_MS)} ms`;
}
