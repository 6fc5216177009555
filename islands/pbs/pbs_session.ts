/**
 * The state of the PBS page in the browser. It answers each change of the question at once, and
 * then refines the answer in the background.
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

/** The functions that start the page's two kinds of workers. */
interface PbsWorkers {
  readonly trials: () => Worker;
  readonly services: () => Worker;
}

/** An answer with its plots, and the form's values that it was computed for. */
export interface PbsView {
  readonly values: FieldValues;
  readonly answer: PbsAnswer;
  readonly plots: readonly PlotView[];
}

/**
 * The most workers for the trials. With more, the first would be done before the last had started.
 */
const WORKERS_MAX = 4;

export class PbsSession {
  readonly values: Signal<FieldValues>;
  readonly chosen: Signal<Quorum | null>;
  /** The answer that is shown. The last valid one stays until a new one is ready. */
  readonly view: Signal<PbsView | null>;
  /** True while more trials are running to refine the answer. */
  readonly refining = signal(false);
  /** The progress of a check by simulation, from 0 to 1, or null if none is running. */
  readonly progress = signal<number | null>(null);
  /**
   * Why the trials, the drawing of the plots or a check by simulation failed, or null. The next
   * valid question clears it.
   */
  readonly failure = signal<string | null>(null);
  /** The results of the trials for the form's current values. Null until the first are done. */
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

  /** Stores the form's values, and runs trials for them: first a few, then many. */
  async ask(values: FieldValues): Promise<void> {
    this.values.value = values;
    this.endCheck();
    this.run.abort();
    this.tally = null;
    const asked = questionOf(values);
    this.refining.value = "question" in asked;
    if ("errors" in asked) return;
    const run = new AbortController();
    this.run = run;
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

  /**
   * Computes and draws the answer. The worker replies in order, so the view ends up as that of the
   * last call.
   */
  private async show(): Promise<void> {
    const values = this.values.value;
    const asked = questionOf(values);
    if (this.tally === null || "errors" in asked) return;
    const { target } = asked.question;
    const answer = answerOf(this.tally, target, this.chosen.value);
    this.drawing ??= connect(this.workers.services());
    const { calls, close } = this.drawing;
    const plots = await calls.draw(answer, target, this.simulated).catch((error) => {
      close();
      this.drawing = null;
      this.failure.value = `The worker that draws the plots failed: ${messageOf(error)}`;
      return [];
    });
    this.view.value = { values, answer, plots };
  }

  /** Checks the model by simulating the selected quorum with the real protocol. */
  async startCheck(): Promise<void> {
    const asked = questionOf(this.values.value);
    const detail = this.view.value?.answer.detail;
    if ("errors" in asked || detail === undefined) return;
    const { n, latency } = asked.question;
    this.endCheck();
    this.checking = new AbortController();
    const { signal } = this.checking;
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
    this.simulated = null;
    this.progress.value = null;
  }
}

const messageOf = (error: unknown) => error instanceof Error ? error.message : `${error}`;
