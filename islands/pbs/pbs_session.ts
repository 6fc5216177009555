/**
 * What the PBS page does in the browser: it answers each change of the question at once, and then
 * refines the answer in the background.
 */
import { type Signal, signal } from "@preact/signals";
import { runWarsOnWorkers } from "../../lib/wars/pool.ts";
import type { Quorum, WarsTally } from "../../lib/wars/wars.ts";
import type { FieldValues } from "../../contract/forms/fields.ts";
import type { PlotView } from "../../contract/run_api.ts";
import { connect, type Connection } from "../../lib/worker_calls.ts";
import {
  answerOf,
  FIRST_TRIALS,
  type PbsAnswer,
  type PbsQuestion,
  type PbsState,
  questionOf,
  type QuorumCurve,
  REFINED_TRIALS,
  SEED,
} from "./pbs_model.ts";
import type { PBS_SERVICES } from "./pbs_services.ts";

/** Starts the page's workers. */
interface PbsWorkers {
  readonly trials: () => Worker;
  readonly services: () => Worker;
}

/** An answer with its plots, and the fields that it answers. */
export interface PbsView {
  readonly values: FieldValues;
  readonly answer: PbsAnswer;
  readonly plots: readonly PlotView[];
}

/** More workers would start later than one is done. */
const WORKERS_MAX = 4;

export class PbsSession {
  readonly values: Signal<FieldValues>;
  readonly chosen: Signal<Quorum | null>;
  /** The last valid answer stays until there is a new one. */
  readonly view: Signal<PbsView | null>;
  /** Whether better figures are on their way. */
  readonly refining = signal(false);
  /** The progress of a check by simulation, from 0 to 1; null if none runs. */
  readonly progress = signal<number | null>(null);
  /** Why the last run or check failed. */
  readonly failure = signal<string | null>(null);
  /** The trials of the present fields. */
  private tally: WarsTally | null = null;
  private simulated: QuorumCurve | null = null;
  private drawing: Connection<typeof PBS_SERVICES> | null = null;
  private run = new AbortController();
  private checking = new AbortController();

  constructor(state: PbsState, view: PbsView | null, private readonly workers: PbsWorkers) {
    this.values = signal(state.values);
    this.chosen = signal(state.chosen);
    this.view = signal(view);
  }

  async choose(chosen: Quorum | null): Promise<void> {
    this.chosen.value = chosen;
    this.endCheck();
    await this.show();
  }

  /** Takes the fields' values, and runs the trials: a few, then many. */
  async ask(values: FieldValues): Promise<void> {
    this.values.value = values;
    this.endCheck();
    this.run.abort();
    this.tally = null;
    const asked = questionOf(values);
    this.refining.value = "question" in asked;
    if ("errors" in asked) return;
    const run = this.run = new AbortController();
    this.failure.value = null;
    const { question } = asked;
    const { chosen } = this;
    if (chosen.value !== null && Math.max(chosen.value.r, chosen.value.w) > question.n) {
      chosen.value = null;
    }
    try {
      for (const trials of [FIRST_TRIALS, REFINED_TRIALS]) {
        const tally = await this.runTrials(question, trials, run.signal);
        if (run.signal.aborted) return;
        this.tally = tally;
        await this.show();
      }
    } catch (error) {
      if (!run.signal.aborted) this.failure.value = messageOf(error);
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

  /** The worker answers in order, so the last view is that of the last call. */
  private async show(): Promise<void> {
    const values = this.values.value;
    const asked = questionOf(values);
    if (this.tally === null || "errors" in asked) return;
    const { target } = asked.question;
    const answer = answerOf(this.tally, target, this.chosen.value);
    const { calls, close } = this.drawing ??= connect(this.workers.services());
    const plots = await calls.draw(answer, target, this.simulated).catch((error) => {
      close();
      this.drawing = null;
      this.failure.value = `The worker that draws the plots failed: ${messageOf(error)}`;
      return [];
    });
    this.view.value = { values, answer, plots };
  }

  /** Simulates the quorum that is shown. */
  async startCheck(): Promise<void> {
    const asked = questionOf(this.values.value);
    const detail = this.view.value?.answer.detail;
    if ("errors" in asked || detail === undefined) return;
    const { n, latency } = asked.question;
    this.endCheck();
    const { signal } = this.checking = new AbortController();
    const { calls, close } = connect<typeof PBS_SERVICES>(this.workers.services(), signal);
    this.progress.value = 0;
    try {
      this.simulated = await calls.check({ n, latency }, detail, (at) => this.progress.value = at);
      await this.show();
    } catch (error) {
      if (!signal.aborted) this.failure.value = `The simulation failed: ${messageOf(error)}`;
    } finally {
      close();
      if (!signal.aborted) this.progress.value = null;
    }
  }

  endCheck(): void {
    this.checking.abort();
    this.progress.value = this.simulated = null;
  }
}

const messageOf = (error: unknown) => error instanceof Error ? error.message : `${error}`;
