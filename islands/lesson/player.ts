/**
 * Tracks where a student is in a lesson, and plays the lesson's run from one stop to the next. A
 * *stop* is a time at which the run pauses and a sentence is shown (`stops.ts`).
 */
import { batch, computed, signal } from "@preact/signals";
import { paceOf } from "../time_machine/pace.ts";
import type { RunView } from "../time_machine/protocol.ts";
import { AUTOMATIC, type TimeMachine, UNCHANGED } from "../time_machine/time_machine.ts";
import type { Lesson } from "./lesson.ts";
import { openingOf, picturedKey } from "./opening.ts";
import { type Stop, stopsOf } from "./stops.ts";
import { judge } from "./task.ts";

/**
 * The phases of a lesson, in order. In "review", a "Find the bug" exercise shows its question in
 * place of the explanation until the student has named the bug.
 */
type Stage = "ask" | "watch" | "review" | "task";

/** The share of a lesson's stated minutes for which its run plays. The rest is left for reading. */
const PLAYING_SHARE = 0.4;
/** A student's change begins within this many virtual µs after the current time. */
const JUST_AFTER_US = 3;

export class LessonPlayer {
  readonly stage = signal<Stage>("ask");
  /** The lesson's stops. Empty until the run is ready. */
  readonly stops = signal<readonly Stop[]>([]);
  /** The index of the stop that the run is playing towards, or has paused at. */
  readonly index = signal(0);
  readonly isAtStop = computed(() =>
    this.machine.at.value >= (this.stops.value[this.index.value]?.atUs ?? Infinity)
  );

  /** The position in the lesson, as the URL's `step` parameter names it. Null at the question. */
  readonly step = computed(() => {
    const names = {
      ask: null,
      watch: `${this.index.value + 1}`,
      review: "explanation",
      task: "task",
    };
    return names[this.stage.value];
  });
  /**
   * True once the student has moved past the question. An answer given after that is not a
   * prediction.
   */
  hasLeftQuestion = false;
  /** The action to perform as soon as the lesson's unchanged run is ready, or null. */
  private pending: ((run: RunView) => void) | null = null;

  /** While `isStill()` is true, the run jumps to each stop instead of playing. */
  constructor(
    readonly machine: TimeMachine,
    readonly lesson: Lesson,
    private readonly isStill: () => boolean,
  ) {
    machine.speed.value = AUTOMATIC;
    machine.onRun = (run) => this.onRun(run);
    // In a task, the halt after a change is cleared once it is reached, so that Play continues from
    // there.
    machine.at.subscribe((at) => {
      if (this.stage.peek() === "task" && at >= machine.haltAt) machine.haltAt = Infinity;
    });
    this.stage.subscribe((stage) => this.hasLeftQuestion ||= stage !== "ask");
    // A new step clears the selected node, because its sentence is about the node that the lesson
    // chose.
    this.step.subscribe(() => machine.node.value = null);
    this.open();
    this.jumpToStop(-1);
  }

  /** Plays the lesson's run from its start, without the student's changes. */
  watch(): void {
    this.withOwnRun("watch", () => this.playTo(0));
  }

  /** Goes to the given {@link step}. An unknown value changes nothing. */
  show(step: string | null): void {
    if (/^[1-9]\d*$/.test(step ?? "")) this.jumpToStop(Number(step) - 1);
    if (step !== "explanation" && step !== "task") return;
    const stage = step === "task" && this.lesson.task !== null ? "task" : "review";
    this.withOwnRun(stage, () => {
      this.jumpToStop(Infinity);
      this.enter(stage);
    });
  }

  /**
   * Goes to the next step, or to the end of a step that is still playing. Returns false at the
   * lesson's end.
   */
  forward(): boolean {
    const stage = this.stage.value;
    const index = this.index.value;
    if (stage === "task" || (stage === "review" && this.lesson.task === null)) return false;
    if (stage === "ask") this.watch();
    else if (stage === "review") this.enter("task");
    // A run that failed to execute has no stops. The student must still be able to reach the
    // explanation.
    else if (this.machine.refusal.value !== null && this.stops.value.length === 0) {
      this.enter("review");
    } else if (!this.isAtStop.value) this.jumpToStop(index);
    else if (index + 1 < this.stops.value.length) this.playTo(index + 1);
    else this.enter("review");
    return true;
  }

  /** Goes to the end of the previous step. Returns false at the question, where there is none. */
  back(): boolean {
    const stage = this.stage.value;
    if (stage === "task") this.enter("review");
    else if (stage === "review") this.jumpToStop(Infinity);
    else if (stage === "watch") this.jumpToStop(this.index.value - 1);
    return stage !== "ask";
  }

  /** Plays the run from the previous stop to the stop at `index`. */
  playTo(index: number): void {
    const { machine } = this;
    const stops = this.stops.value;
    const stop = stops[index];
    if (stop === undefined) return;
    batch(() => {
      this.index.value = index;
      machine.haltAt = stop.atUs;
      machine.speed.value = AUTOMATIC;
      machine.goTo(stops[index - 1]?.atUs ?? 0);
      this.play();
    });
  }

  enter(stage: "review" | "task"): void {
    this.pending = null;
    this.machine.haltAt = Infinity;
    this.machine.playing.value = false;
    this.stage.value = stage;
    if (stage === "review") return;
    const atMs = this.lesson.task?.atMs ?? null;
    if (atMs !== null) this.machine.goTo(atMs * 1_000);
    this.restore();
  }

  /**
   * Undoes all of the student's changes. Returns true if there were any, so that the run is
   * executed again.
   */
  restore(): boolean {
    if (this.machine.past.value.length === 0) return false;
    this.open();
    return true;
  }

  /** Jumps to the stop at `index` without playing. A negative index means the question. */
  private jumpToStop(index: number): void {
    this.withOwnRun(index < 0 ? "ask" : "watch", (run) => {
      const stops = this.stops.value;
      this.index.value = Math.max(0, Math.min(index, stops.length - 1));
      const atUs = stops[this.index.value]?.atUs ?? 0;
      this.machine.haltAt = index < 0 ? openingOf(this.lesson, run, atUs) : atUs;
      this.jump();
    });
  }

  /**
   * Enters `stage` at once, and calls `act` as soon as the run is ready and has none of the
   * student's changes.
   */
  private withOwnRun(stage: Stage, act: (run: RunView) => void): void {
    batch(() => {
      this.stage.value = stage;
      const run = this.machine.main.value;
      if (this.restore() || run === null) this.pending = act;
      else act(run);
    });
  }

  private open(): void {
    const { machine, lesson: { scenario, mutant } } = this;
    machine.playing.value = false;
    machine.open(scenario, { ...UNCHANGED, mutant, at: machine.at.peek() });
  }

  private onRun(run: RunView): void {
    const { machine, lesson } = this;
    const isChanged = machine.past.value.length > 0;
    if (!isChanged) this.stops.value = stopsIn(lesson, run);
    // A frame has Merkle trees only for the machine's selected key, so this picture must select
    // one.
    if (lesson.picture === "merkle") machine.key.value ??= picturedKey("merkle", run) ?? null;
    machine.pace.value = paceOf(
      run,
      [...this.stops.value.map(({ atUs }) => Math.min(atUs, run.shownUntil)), run.shownUntil],
      lesson.minutes * 60_000 * PLAYING_SHARE,
    );
    if (this.stage.value === "task" && isChanged) this.showChange(run);
    batch(() => this.pending?.(run));
    this.pending = null;
  }

  /**
   * Plays the effect of a student's change automatically. The run then pauses where the goal is
   * reached, or else right after the change, so that a fault is still active when the student makes
   * the next change.
   */
  private showChange(run: RunView): void {
    const { machine, lesson: { task } } = this;
    const isNew = (at: number) => at > machine.at.value && at < machine.at.value + JUST_AFTER_US;
    const fault = run.marks.findLast(({ kind, at }) => kind === "fault" && isNew(at));
    const first = run.operations.find(({ startedAt }) => isNew(startedAt));
    // An update is a get and then a put, which starts when the get ends. The change lasts until
    // that put ends.
    const second = run.operations.find(({ client, startedAt }) =>
      client === first?.client && startedAt === first.endedAt
    );
    const last = second ?? first;
    const changedAt = fault?.at ?? last?.endedAt;
    const metAt = task === null ? undefined : judge(task, run).at;
    const times = [changedAt, metAt].filter((at) => at !== undefined);
    machine.haltAt = times.length === 0 ? Infinity : Math.max(...times, machine.at.value) + 1;
    this.play();
  }

  private play(): void {
    if (this.isStill() || this.machine.at.value >= this.machine.haltAt) this.jump();
    else this.machine.playing.value = true;
  }

  private jump(): void {
    this.machine.playing.value = false;
    this.machine.goTo(this.machine.haltAt);
  }
}

/**
 * Returns the lesson's stops, at least one. If the lesson defines none, the last comes after the
 * last request or mark.
 */
function stopsIn(lesson: Lesson, { marks, operations, shownUntil }: RunView): readonly Stop[] {
  const stops = stopsOf(lesson, marks)
    .map(({ atUs, text }) => ({ atUs: Math.min(atUs, shownUntil), text }));
  if (lesson.stops.length > 0) return stops;
  const lastMarkAt = marks.findLast(({ at }) => at <= shownUntil)?.at ?? 0;
  const lastAt = operations.filter(({ startedAt }) => startedAt < shownUntil)
    .reduce((last, { endedAt }) => Math.max(last, Math.min(endedAt, shownUntil)), lastMarkAt);
  if (lastAt > (stops.at(-1)?.atUs ?? 0)) {
    return [...stops, { atUs: lastAt, text: "Nothing of note happens after this." }];
  }
  return stops.length > 0 ? stops : [{ atUs: shownUntil, text: "The run has ended." }];
}
