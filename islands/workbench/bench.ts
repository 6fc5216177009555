/** Runs the question, and keeps what is shown of it. `editor.ts` keeps the question itself. */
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

/** So many runs are kept for Back. */
const RECENT_MAX = 20;

interface Machinery {
  readonly services: Calls<typeof SERVICES>;
  readonly newWorker: () => Worker;
  /** Null on a static site. */
  readonly api: RunsApi | null;
}

export class Bench {
  /** Of the last question that had no mistake. */
  readonly checked = signal<Checked | null>(null);
  readonly mistake = signal<Mistake | null>(null);
  readonly running = signal<Measurement | null>(null);
  readonly showsBoth = signal(true);
  readonly showsPublished = signal(false);
  readonly drawing = signal<Drawing & { readonly of: Checked } | null>(null);
  /** The runs of the point that was clicked, or why it has none to show. */
  readonly opened = signal<PointRuns | string | null>(null);
  /** The result that later ones are drawn beside. */
  readonly kept = signal<Kept | null>(null);
  private readonly recent = signal<readonly Measurement[]>([]);
  /** The question has changed, or has a mistake, so `checked` does not tell of it. */
  readonly isUnchecked = signal(true);
  readonly simulated = computed(() => this.latest("simulated") as Simulation | undefined);
  readonly live = computed(() => this.latest("live") as LiveRun | undefined);
  /** The run on the question's own engine. */
  readonly main = computed(() => this[this.checked.value?.plan.engine ?? "simulated"].value);
  /** Whether the drawing is of an earlier question or run. */
  readonly isOutdated = computed(() =>
    this.isUnchecked.value || this.drawing.value?.of !== this.checked.value
  );
  private asked = 0;
  private wanted = 0;
  private drawn: Promise<void> = Promise.resolve();

  constructor(readonly machinery: Machinery) {
    effect(() => this.redraw());
  }

  /**
   * Checks the question, and runs it if that is quick. Real processes need `live`: the choice of them
   * by a person, or the run that they have made already. So no link starts any.
   */
  async ask(question: Question, live: "chosen" | RunView | null = null): Promise<void> {
    const asked = this.expect();
    const { services, api } = this.machinery;
    const checked = await services.check(question).catch((error): Mistake => ({
      path: "",
      message: error instanceof WorkerFailure
        ? "a script has failed. Reload the page"
        : error.message,
    }));
    if (asked !== this.asked) return;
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
    if (!this.running.value?.answers(checked)) this.abandon();
    const mayGoLive = api !== null && !this.live.value && this.running.value?.engine !== "live";
    if (
      mayGoLive && live !== null &&
      (live !== "chosen" || checked.estimateMs.live < UNASKED_MS_MAX.live)
    ) {
      await this.measure(new LiveRun(checked, api, live === "chosen" ? null : live));
    } else await this.simulateIfQuick();
  }

  /** Another question is on its way, so no earlier one counts. Returns its number. */
  expect(): number {
    this.isUnchecked.value = true;
    return ++this.asked;
  }

  refuse(mistake: Mistake): void {
    this.expect();
    this.mistake.value = mistake;
    this.abandon();
  }

  async run(): Promise<void> {
    const checked = this.checked.value;
    const { api, newWorker } = this.machinery;
    if (checked === null) return;
    await this.measure(
      api && checked.plan.engine === "live"
        ? new LiveRun(checked, api)
        : new Simulation(checked, newWorker),
    );
  }

  /** Whether a whole result of the present question is shown. */
  get canKeep(): boolean {
    return !this.isOutdated.value && this.main.value?.status.value.state === "done";
  }

  keep(): void {
    const [checked, measured] = [this.checked.value, this.main.value?.data.value];
    if (checked && measured) this.kept.value = { plan: checked.plan, measured };
  }

  async open(index: number): Promise<void> {
    const point = this.simulated.value?.data.value?.find((each) => each.index === index);
    this.opened.value = point && this.checked.value
      ? await this.machinery.services.runsOf(this.checked.value.plan, point)
      : "A run on real processes cannot be replayed, and this point has not been simulated.";
  }

  private latest(engine: Engine): Measurement | undefined {
    const checked = this.checked.value;
    return this.recent.value.findLast((each) =>
      each.engine === engine && checked && each.answers(checked)
    );
  }

  /** Ends a simulation that nobody waits for. Real processes go on, as their run is dear. */
  private abandon(): void {
    const running = this.running.value;
    if (running?.engine !== "simulated") return;
    running.stop();
    this.recent.value = this.recent.value.filter((each) => each !== running);
    this.running.value = null;
  }

  /** Not while real processes run: it would take their cores. */
  private async simulateIfQuick(): Promise<void> {
    const checked = this.checked.value;
    if (checked === null || this.running.value || this.simulated.value || this.isUnchecked.value) {
      return;
    }
    const { estimateMs, memory, workers } = checked;
    if (estimateMs.simulated > UNASKED_MS_MAX.simulated || isLarge(memory, workers)) return;
    await this.measure(new Simulation(checked, this.machinery.newWorker));
  }

  private async measure(measurement: Measurement): Promise<void> {
    this.abandon();
    this.recent.value = [...this.recent.value, measurement].slice(-RECENT_MAX);
    this.running.value = measurement;
    await measurement.run();
    if (this.running.value !== measurement) return;
    this.running.value = null;
    await this.simulateIfQuick();
  }

  /** One drawing at a time. Of those that are wanted meanwhile, only the last is made. */
  private redraw(): void {
    const of = this.checked.value;
    const measured = [...new Set([this.main.value, this.simulated.value, this.live.value])]
      .map((each) => each?.data.value ?? null).filter((data) => data !== null)
      .slice(0, this.showsBoth.value ? 2 : 1);
    const showsPublished = this.showsPublished.value;
    const kept = this.kept.value;
    const beside = kept !== null && !measured.includes(kept.measured) ? kept : null;
    const wanted = ++this.wanted;
    if (of === null || measured.length === 0) return;
    this.drawn = this.drawn.then(async () => {
      if (wanted !== this.wanted) return;
      this.drawing.value = {
        ...await this.machinery.services.draw(of.plan, measured, showsPublished, beside),
        of,
      };
    }).catch((error) =>
      this.refuse({ path: "plots", message: `the result cannot be drawn: ${error.message}` })
    );
  }
}

/** Only Chromium tells its limit, and not to workers. Its objects can be half as large as those of Deno. */
function whyTooLargeForPage(memory: Memory): string | null {
  const { memory: heap } = performance as { memory?: { jsHeapSizeLimit: number } };
  const halved = memory
    .map((parts) => parts.map((part) => ({ ...part, leastBytes: part.leastBytes / 2 })));
  return whyTooLarge(halved, {
    heapBytes: heap?.jsHeapSizeLimit ?? Infinity,
    totalBytes: Infinity,
  });
}
