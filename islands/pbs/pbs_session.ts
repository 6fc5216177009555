/**
 * What the PBS page does in the browser: it answers each change of the question at once, and then
 * refines the answer in the background.
 */
import { type Signal, signal } from "@preact/signals";
import { runWarsOnWorkers } from "../../lib/wars/pool.ts";
import type { Quorum, WarsTally } from "../../lib/wars/wars.ts";
import type { FieldValues } from "../../contract/forms/fields.ts";
import {
  answerOf,
  checkTimes,
  type CurvePoint,
  FIRST_TRIALS,
  type PbsAnswer,
  type PbsQuestion,
  type PbsState,
  questionOf,
  REFINED_TRIALS,
  SEED,
} from "./pbs_model.ts";
import { checkTimedReads } from "./timed_reads_check.ts";

/** Starts the page's workers. */
interface PbsWorkers {
  readonly trials: () => Worker;
  readonly simulation: () => Worker;
}

interface PbsCheck {
  /** 0 … 1. */
  readonly progress: number;
  /** Null until the simulation has ended. */
  readonly points: readonly CurvePoint[] | null;
}

/** Puts of the check. Its points are then accurate to about a percentage point. */
const CHECK_TRIALS = 8_000;
/** More workers would start later than one is done. */
const WORKERS_MAX = 4;

export class PbsSession {
  readonly values: Signal<FieldValues>;
  readonly chosen: Signal<Quorum | null>;
  readonly errors: Signal<FieldValues>;
  readonly answer: Signal<PbsAnswer | null>;
  /** Whether better figures are on their way. */
  readonly refining = signal(false);
  readonly check = signal<PbsCheck | null>(null);
  /** Why the last run or check failed. */
  readonly failure = signal<string | null>(null);
  private tally: WarsTally | null = null;
  private run = new AbortController();
  private checking = new AbortController();

  constructor(
    state: PbsState,
    errors: FieldValues,
    answer: PbsAnswer | null,
    private readonly workers: PbsWorkers,
  ) {
    this.values = signal(state.values);
    this.chosen = signal(state.chosen);
    this.errors = signal(errors);
    this.answer = signal(answer);
  }

  /** A change of the fields. The last valid answer stays until there is a new one. */
  async change(values: FieldValues): Promise<void> {
    this.values.value = values;
    this.endCheck();
    await this.ask();
  }

  choose(chosen: Quorum): void {
    this.chosen.value = chosen;
    this.endCheck();
    const asked = questionOf(this.values.value);
    if (this.tally !== null && "question" in asked) this.show(this.tally, asked.question);
  }

  /** Runs the trials: a few, then many. */
  async ask(): Promise<void> {
    const asked = questionOf(this.values.value);
    this.errors.value = "errors" in asked ? asked.errors : {};
    this.run.abort();
    this.refining.value = false;
    if ("errors" in asked) return;
    const run = this.run = new AbortController();
    this.failure.value = null;
    const { question } = asked;
    const { chosen } = this;
    if (chosen.value !== null && Math.max(chosen.value.r, chosen.value.w) > question.n) {
      chosen.value = null;
    }
    this.refining.value = true;
    try {
      for (const trials of [FIRST_TRIALS, REFINED_TRIALS]) {
        const tally = await this.runTrials(question, trials, run.signal);
        if (run.signal.aborted) return;
        this.tally = tally;
        this.show(tally, question);
      }
    } catch (error) {
      if (run.signal.aborted) return;
      this.failure.value = messageOf(error);
    } finally {
      if (!run.signal.aborted) this.refining.value = false;
    }
  }

  private runTrials(
    { n, legs, coordinator }: PbsQuestion,
    trials: number,
    signal: AbortSignal,
  ): Promise<WarsTally> {
    return runWarsOnWorkers({ n, legs, coordinator }, trials, SEED, {
      workers: trials === FIRST_TRIALS ? 1 : WORKERS_MAX,
      createWorker: this.workers.trials,
      signal,
    });
  }

  private show(tally: WarsTally, { target }: PbsQuestion): void {
    this.answer.value = answerOf(tally, target, this.chosen.value);
  }

  /** Simulates the quorum that is shown. */
  async startCheck(): Promise<void> {
    const asked = questionOf(this.values.value);
    const detail = this.answer.value?.detail;
    if ("errors" in asked || detail === undefined) return;
    this.endCheck();
    const checking = this.checking = new AbortController();
    const { n, latency } = asked.question;
    this.check.value = { progress: 0, points: null };
    try {
      const points = await checkTimedReads(
        {
          nodes: nodesFor(n),
          quorums: { n, r: detail.r, w: detail.w },
          latency,
          timesMs: checkTimes(detail),
          trials: CHECK_TRIALS,
          seed: SEED,
        },
        this.workers.simulation(),
        {
          signal: checking.signal,
          onProgress: (progress) => this.check.value = { progress, points: null },
        },
      );
      this.check.value = { progress: 1, points };
    } catch (error) {
      if (checking.signal.aborted) return;
      this.check.value = null;
      this.failure.value = messageOf(error);
    }
  }

  endCheck(): void {
    this.checking.abort();
    this.check.value = null;
  }
}

/** Nodes of the cluster that is simulated or started: some of them do not store a given key. */
export function nodesFor(n: number): number {
  return Math.max(5, n + 1);
}

const messageOf = (error: unknown) => error instanceof Error ? error.message : `${error}`;
