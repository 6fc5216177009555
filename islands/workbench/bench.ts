/** Checks and runs the question, and holds its results. `editor.ts` holds the question itself. */
import { batch, computed, effect, signal } from "@preact/signals";
import { type RunView, UNASKED_MS_MAX } from "../../contract/run_api.ts";
import { isLarge, type Memory, whyTooLarge } from "../../lib/experiments/memory.ts";
import { type Calls, WorkerFailure } from "../../lib/worker_calls.ts";
import type { RunsApi } from "../experiments/runs_api.ts";
import { LiveRun, type Measurement, Simulation } from "./measurement.ts";
import type { Question } from "./question.ts";
import type { Checked, Engine, Mistake } from "./worker/check.ts";
import type { Drawing, Kept } from "./worker/draw.ts";
import type { PointRuns } from "./worker/point_runs.ts";
import type { SERVICES } from "./worker/services.ts";

/** How many recent runs are cached, so that the Back button shows a result without a new run. */
const RECENT_MAX = 20;

/** The workers and the server API that do the bench's work. */
interface Backend {
  readonly services: Calls<typeof SERVICES>;
  readonly newWorker: () => Worker;
  /** The dashboard's API for runs on real processes. Null on a static site. */
  readonly api: RunsApi | null;
}

export class Bench {
  /** The result of checking the last valid question. Null until a question has passed the check. */
  readonly checked = signal<Checked | null>(null);
  readonly mistake = signal<Mistake | null>(null);
  readonly running = signal<Measurement | null>(null);
  readonly showsBoth = signal(true);
  readonly showsPublished = signal(false);
  readonly drawing = signal<Drawing & { readonly checked: Checked } | null>(null);
  /**
   * The runs of the point that the user clicked, or a message why it has none. Null while the
   * dialog is closed.
   */
  readonly opened = signal<PointRuns | string | null>(null);
  /** The result that the user has kept for comparison: later results are drawn beside it. */
  readonly kept = signal<Kept | null>(null);
  private readonly recent = signal<readonly Measurement[]>([]);
  /**
   * True if `checked` does not describe the current question, which has changed or has a mistake.
   */
  readonly isUnchecked = signal(true);
  readonly simulated = computed(() => this.latest("simulated") as Simulation | undefined);
  readonly live = computed(() => this.latest("live") as LiveRun | undefined);
  /** The run on the engine that the question selects: simulated, or on real processes. */
  readonly main = computed(() => this[this.checked.value?.plan.engine ?? "simulated"].value);
  /** True if the drawing on the page may belong to an earlier question. */
  readonly isOutdated = computed(() =>
    this.isUnchecked.value || this.drawing.value?.checked !== this.checked.value
  );
  private questionNumber = 0;
  private drawingNumber = 0;
  private drawQueue: Promise<void> = Promise.resolve();

  constructor(readonly backend: Backend) {
    effect(() => this.redraw());
  }

  /**
   * Checks the question, and runs it at once if the run is expected to be quick.
   *
   * Real processes are used only if `live` is given. It is "chosen" if the user has just selected
   * them, or an existing run to follow. So opening a link never starts processes.
   */
  async ask(question: Question, live: "chosen" | RunView | null = null): Promise<void> {
    const questionNumber = this.invalidate();
    const { services, api } = this.backend;
    const checked = await services.check(question).catch((error): Mistake => ({
      path: "",
      message: error instanceof WorkerFailure
        ? "a script has failed. Reload the page"
        : error.message,
    }));
    if (questionNumber !== this.questionNumber) return;
    if ("message" in checked) return this.refuse(checked);
    if (checked.plan.engine === "live" && api === null) {
      return this.refuse({
        path: "engine",
        message: "this site has no real processes. Choose “Simulated”",
      });
    }
    const excess = checked.plan.engine === "simulated" ? whyTooLargeForPage(checked.memory) : null;
    if (excess !== null) return this.refuse({ path: "", message: excess });
    batch(() => {
      this.isUnchecked.value = false;
      this.mistake.value = null;
      this.checked.value = checked;
    });
    if (!this.running.value?.answers(checked)) this.cancelSimulation();
    const mayGoLive = api !== null && !this.live.value && this.running.value?.engine !== "live";
    const isQuickLive = checked.estimateMs.live < UNASKED_MS_MAX.live;
    if (mayGoLive && live !== null && (live !== "chosen" || isQuickLive)) {
      await this.measure(new LiveRun(checked, api, live === "chosen" ? null : live));
    } else await this.simulateIfQuick();
  }

  /**
   * Notes that the question has changed, so that pending checks are ignored. Returns the new
   * question's number.
   */
  invalidate(): number {
    this.isUnchecked.value = true;
    return ++this.questionNumber;
  }

  refuse(mistake: Mistake): void {
    this.invalidate();
    this.mistake.value = mistake;
    this.cancelSimulation();
  }

  async run(): Promise<void> {
    const checked = this.checked.value;
    const { api, newWorker } = this.backend;
    if (checked === null) return;
    await this.measure(
      api && checked.plan.engine === "live"
        ? new LiveRun(checked, api)
        : new Simulation(checked, newWorker),
    );
  }

  /** True if the page shows a finished result of the current question, which the user may keep. */
  get canKeep(): boolean {
    return !this.isOutdated.value && this.main.value?.status.value.state === "done";
  }

  keep(): void {
    const checked = this.checked.value;
    const measured = this.main.value?.data.value;
    if (checked && measured) this.kept.value = { plan: checked.plan, measured };
  }

  async open(index: number): Promise<void> {
    const point = this.simulated.value?.data.value?.find((each) => each.index === index);
    this.opened.value = point && this.checked.value
      ? await this.backend.services.runsOf(this.checked.value.plan, point)
      : "A run on real processes cannot be replayed, and this point has not been simulated.";
  }

  private latest(engine: Engine): Measurement | undefined {
    const checked = this.checked.value;
    return this.recent.value.findLast((each) =>
      each.engine === engine && checked && each.answers(checked)
    );
  }

  /**
   * Stops and forgets the running simulation, if any. A run on real processes continues, because it
   * is expensive to repeat.
   */
  private cancelSimulation(): void {
    const running = this.running.value;
    if (running?.engine !== "simulated") return;
    running.stop();
    this.recent.value = this.recent.value.filter((each) => each !== running);
    this.running.value = null;
  }

  /**
   * Simulates the question if it has no simulation yet, and one would be quick and small. Does
   * nothing during another run, because a simulation would take CPU time from real processes.
   */
  private async simulateIfQuick(): Promise<void> {
    const checked = this.checked.value;
    if (checked === null || this.running.value || this.simulated.value || this.isUnchecked.value) {
      return;
    }
    const { estimateMs, memory, workers } = checked;
    if (estimateMs.simulated > UNASKED_MS_MAX.simulated || isLarge(memory, workers)) return;
    await this.measure(new Simulation(checked, this.backend.newWorker));
  }

  private async measure(measurement: Measurement): Promise<void> {
    this.cancelSimulation();
    this.recent.value = [...this.recent.value, measurement].slice(-RECENT_MAX);
    this.running.value = measurement;
    await measurement.run();
    if (this.running.value !== measurement) return;
    this.running.value = null;
    await this.simulateIfQuick();
  }

  /**
   * Has the worker draw the current results. Drawings are made one at a time, and of those that are
   * requested meanwhile, only the last is made.
   */
  private redraw(): void {
    const checked = this.checked.value;
    const runs = [...new Set([this.main.value, this.simulated.value, this.live.value])];
    const results = runs.map((each) => each?.data.value ?? null).filter((data) => data !== null);
    const measured = results.slice(0, this.showsBoth.value ? 2 : 1);
    const showsPublished = this.showsPublished.value;
    const kept = this.kept.value;
    const beside = kept !== null && !measured.includes(kept.measured) ? kept : null;
    const drawingNumber = ++this.drawingNumber;
    if (checked === null || measured.length === 0) return;
    this.drawQueue = this.drawQueue.then(async () => {
      if (drawingNumber !== this.drawingNumber) return;
      const styles = this.drawing.value?.styles;
      this.drawing.value = {
        ...await this.backend.services.draw(checked.plan, measured, showsPublished, beside, styles),
        checked,
      };
    }).catch((error) =>
      this.refuse({ path: "plots", message: `the result cannot be drawn: ${error.message}` })
    );
  }
}

/**
 * Returns why a simulation cannot fit into this page's heap, or null if it may fit. Only Chromium
 * reports its heap limit, and not to workers. Its objects can be half as large as Deno's, so the
 * estimate is halved.
 */
function whyTooLargeForPage(memory: Memory): string | null {
  const { memory: heap } = performance as { memory?: { jsHeapSizeLimit: number } };
  const halved = memory
    .map((parts) => parts.map((part) => ({ ...part, leastBytes: part.leastBytes / 2 })));
  return whyTooLarge(halved, {
    heapBytes: heap?.jsHeapSizeLimit ?? Infinity,
    totalBytes: Infinity,
  });
}
