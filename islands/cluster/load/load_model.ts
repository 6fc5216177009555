/**
 * The state of the load panel: the form's fields, the load runs, and which of them are shown. It
 * retains the same runs as the server.
 */
import { batch, computed, type ReadonlySignal, signal } from "@preact/signals";
import type { LoadRunView, Problem } from "../../../contract/api.ts";
import type { ApiResult } from "../../../contract/ask_api.ts";
import type { ClusterApi } from "../cluster_api.ts";
import { LOAD_DEFAULTS, loadBody, type LoadFields } from "../../../contract/forms/load_fields.ts";
import { withRun } from "../../../contract/cluster/load_runs.ts";

export class LoadModel {
  readonly fields = signal<LoadFields>(LOAD_DEFAULTS);
  readonly problem = signal<Problem | null>(null);
  readonly busy = signal(false);
  /**
   * True while the form is expanded. It collapses when a load starts, to make room for the results.
   */
  readonly isFormOpen;
  readonly runs;
  readonly current: ReadonlySignal<LoadRunView | null>;
  readonly finished: ReadonlySignal<readonly LoadRunView[]>;
  /** The run whose results are shown: the selected one, or else the newest. */
  readonly shown: ReadonlySignal<LoadRunView | null>;
  /** The run that the shown run is compared with, or null. */
  readonly compared: ReadonlySignal<LoadRunView | null>;
  /** The finished load runs of other clusters that have results to compare with. */
  readonly others = signal<readonly LoadRunView[]>([]);
  readonly #selected = signal<number | null>(null);
  /**
   * The user's choice for comparison: the number of a run of this cluster, or a run of another
   * cluster.
   */
  readonly #beside = signal<number | LoadRunView | null>(null);
  readonly #api: ClusterApi;

  constructor(api: ClusterApi, runs: readonly LoadRunView[], fields: Partial<LoadFields> = {}) {
    this.#api = api;
    this.change(fields);
    this.runs = signal(runs);
    this.isFormOpen = signal(runs.length === 0);
    const find = (run: number | null) => this.runs.value.find((other) => other.run === run);
    this.current = computed(() => this.runs.value.find((run) => run.state === "running") ?? null);
    this.finished = computed(() => this.runs.value.filter((run) => run.state !== "running"));
    this.shown = computed(() => find(this.#selected.value) ?? this.runs.value.at(-1) ?? null);
    this.compared = computed(() => {
      const chosen = this.#beside.value;
      if (typeof chosen !== "number") return chosen;
      const beside = find(chosen);
      return beside === undefined || beside === this.shown.value ? null : beside;
    });
  }

  change(change: Partial<LoadFields>): void {
    this.fields.value = { ...this.fields.value, ...change };
  }

  async start(): Promise<void> {
    if (this.busy.value) return;
    this.busy.value = true;
    const answer = await this.#api.startLoad(loadBody(this.fields.value));
    batch(() => {
      this.busy.value = false;
      this.isFormOpen.value = !answer.ok;
      this.#selected.value = null;
      // The event stream may already have reported the run, even its end. Do not overwrite that.
      const isKnown = answer.ok && this.runs.value.some((run) => run.run === answer.value.run);
      this.#applyResult(answer, isKnown ? undefined : (run) => this.update(run));
    });
  }

  async stop(run: number): Promise<void> {
    this.#applyResult(await this.#api.stopLoad(run), (stopped) => this.update(stopped));
  }

  /** Renames a run, or sets whether it is kept from eviction. */
  async edit(run: number, change: { readonly name?: string; readonly kept?: boolean }) {
    this.#applyResult(await this.#api.changeLoad(run, change), (changed) => this.update(changed));
  }

  async delete(run: number): Promise<void> {
    this.#applyResult(await this.#api.deleteLoad(run), () => this.forget([run]));
  }

  async clear(): Promise<void> {
    const cleared = this.finished.value.filter(({ kept }) => !kept).map(({ run }) => run);
    this.#applyResult(await this.#api.clearLoads(), () => this.forget(cleared));
  }

  /** Returns the URL of one file of a run's report. */
  fileUrl(run: number, file: string): string {
    return this.#api.loadFile(run, file);
  }

  async show(run: number): Promise<void> {
    this.#selected.value = run;
    await this.#fetchTimeSeries(run);
  }

  /** Compares the shown run with the run of this number. Null ends the comparison. */
  async compare(run: number | null): Promise<void> {
    this.#beside.value = run;
    if (run !== null) await this.#fetchTimeSeries(run);
  }

  async findOthers(): Promise<void> {
    this.others.value = (await this.#api.otherLoads())
      .filter(({ state, findings }) => state !== "running" && findings !== null);
  }

  /** Compares the shown run with one of {@link others}. Null ends the comparison. */
  async compareOther(other: LoadRunView | null): Promise<void> {
    if (other === null) return this.compare(null);
    const { id } = other.cluster;
    // The cluster's id is added to the name, because each cluster numbers its loads from 1.
    const chosen = { ...other, name: `${other.name} on ${id}` };
    this.#beside.value = chosen;
    // The listed run may lack its time series, so it is fetched. If it has been deleted, the listed
    // figures remain.
    const whole = await this.#api.of(id).load(other.run);
    if (whole.ok && this.#beside.value === chosen) {
      this.#beside.value = { ...whole.value, name: chosen.name };
    }
  }

  /** Fetches a run's time series if it is missing, as it is in the list of all runs. */
  async #fetchTimeSeries(run: number): Promise<void> {
    const known = this.runs.value.find((other) => other.run === run);
    if (known?.findings?.points.length !== 0) return;
    this.#applyResult(await this.#api.load(run), (whole) => this.update(whole));
  }

  /** Stores the server's latest report on a run. */
  update(run: LoadRunView): void {
    this.runs.value = withRun(this.runs.value, run);
  }

  /**
   * Fetches the list of runs again, to catch up on events that were missed while the page had no
   * stream.
   */
  async catchUp(): Promise<void> {
    const before = this.runs.value;
    const answer = await this.#api.loads();
    if (!answer.ok) return;
    // Runs that the stream reported during the fetch may be newer than the fetched list, so they
    // take precedence.
    const reported = this.runs.value.filter((run) => !before.includes(run));
    this.refresh(reported.reduce(withRun, answer.value.runs));
    if (this.shown.value !== null) await this.#fetchTimeSeries(this.shown.value.run);
  }

  /**
   * Replaces the runs with the server's list. Only its newest run has a time series, so known
   * series are retained.
   */
  refresh(runs: readonly LoadRunView[]): void {
    const known = new Map(this.runs.value.map((run) => [`${run.run} ${run.startedAt}`, run]));
    this.runs.value = runs.map((run) => {
      const before = known.get(`${run.run} ${run.startedAt}`);
      const lacksTimeSeries = run.findings?.points.length === 0 && before?.state === run.state;
      return lacksTimeSeries ? { ...run, findings: before.findings } : run;
    });
  }

  forget(runs: readonly number[]): void {
    this.runs.value = this.runs.value.filter(({ run }) => !runs.includes(run));
  }

  #applyResult<T>(answer: ApiResult<T>, use: ((value: T) => void) | undefined): void {
    batch(() => {
      this.problem.value = answer.ok ? null : answer.problem;
      if (answer.ok) use?.(answer.value);
    });
  }
}
