/**
 * The front page's state: a *plot*, which is the user's knobs and actions (`plot.ts`), and the time
 * machine that runs it. Each new action is appended to the plot, which is then simulated again and
 * played until its effects have settled. The same machine also shows other runs, such as examples
 * and files. The story (`beats.ts`) is a plot too, to which each beat adds its actions.
 */
import { batch, computed, signal } from "@preact/signals";
import type { NodeActs } from "../../components/stage/node_acts.ts";
import type { View } from "../../components/stage/views.ts";
import type { Mark } from "../../lib/simulation/time_machine/marks.ts";
import { CART, SHOPPERS } from "../time_machine/client_names.ts";
import { paceFollowing, paceOf } from "../time_machine/pace.ts";
import type { OperationView, RunView } from "../time_machine/protocol.ts";
import type { Happening } from "../time_machine/story.ts";
import { type TimeMachine, UNCHANGED } from "../time_machine/time_machine.ts";
import { acceptLoss, lastingActs } from "../time_machine/views/node_acts.ts";
import { BEATS, paceOfBeat, plotAfter } from "./beats.ts";
import {
  type Act,
  ACTS_MAX,
  AT_MS_MAX,
  FIRST_PLOT,
  type Knobs,
  type Plot,
  readPlot,
  turned,
} from "./plot.ts";
import { actOf, SETTLE_MS, Staging } from "./scenario.ts";
import { EXAMPLE_US, FIRST_VIEW, paceIn, VIEWS } from "./views.ts";

/**
 * The most real time for playing an example's or a file's run, through its first faults and
 * anomalies to its end.
 */
const OTHER_RUN_MS = 40_000;
const ROUND_US = 100_000;

export class CartStage {
  readonly plot = signal(FIRST_PLOT);
  readonly staging = computed(() => new Staging(this.plot.value));
  /** The beat of the story that is shown, or null on the free stage. */
  readonly beat = signal<number | null>(null);
  readonly view = signal<View>(FIRST_VIEW);
  /** The key that the user has typed in the hashing view, or null. It survives a change of view. */
  readonly typed = signal<string | null>(null);
  /** The writes whose clocks the user has picked to compare. They survive a change of view. */
  readonly picked = signal<readonly number[]>([]);
  /**
   * True if the machine shows the run of the front page's own knobs and actions. False for any
   * other run, or after changes in the debugger.
   */
  readonly isOwn = computed(() => this.machine.isOf(this.staging.value.scenario));
  /**
   * The run and the knobs from before the last change of a knob, for comparison. Null after any
   * action.
   */
  readonly previous = signal<{ readonly run: RunView; readonly knobs: Knobs } | null>(null);
  /** A message that says why the last action was refused, or null. */
  readonly notice = signal<string | null>(null);
  /**
   * True once the story has handed its run over. From then on, the free stage and the story each
   * take the focus when they appear, because the other's focused element is gone.
   */
  isAfterStory = false;
  /** Is called whenever the story shows a beat. */
  onBeat: ((beat: number) => void) | null = null;
  /** Is called whenever the user has changed the plot, by a knob or an action. */
  onPlot: ((plot: Plot) => void) | null = null;
  /**
   * Is called when a run comes from a file, or was changed by the debugger or by an explanation's
   * remedy.
   */
  onChanged: (() => void) | null = null;
  /** Is called when the user has chosen a view. */
  onView: (() => void) | null = null;
  /**
   * The time to return to when the open explanation is closed, in virtual µs. Null if none is open.
   */
  private returnAt: number | null = null;
  /** The staging of the run that is shown. It lags behind `staging` while a run is computed. */
  private shownStaging = this.staging.value;
  /** The user's actions that wait for the current simulation to finish. */
  private readonly waiting: (() => void)[] = [];

  /** If `isStill` is true, time jumps instead of playing, for users who prefer reduced motion. */
  constructor(readonly machine: TimeMachine, private readonly isStill: boolean) {
    machine.onRun = (run, isByHand) => {
      if (isByHand && this.isOwn.value) this.onPlot?.(this.plot.value);
      else if (isByHand) this.onChanged?.();
      this.onRun(run);
    };
    machine.onExplained = () => this.replay();
    machine.shownKey.subscribe(() => this.typed.value = null);
    // A pause clears the halting time, so that Play continues from where the run stopped.
    machine.playing.subscribe((isPlaying) => {
      if (!isPlaying) machine.haltAt = Infinity;
    });
  }

  /**
   * Simulates a plot's actions and shows the end state. A fresh page instead plays its first write.
   */
  show(plot: Plot): void {
    this.previous.value = null;
    const isFresh = plot.acts === FIRST_PLOT.acts;
    this.open(plot, isFresh ? lastActAt(plot) : settledAtOf(plot));
  }

  /** Shows a beat of the story. The next beat is played, and any other is shown at its end. */
  tell(beat: number): void {
    const plot = plotAfter(beat);
    const isNext = this.beat.value === beat - 1;
    this.beat.value = beat;
    this.view.value = FIRST_VIEW;
    this.previous.value = null;
    this.open(plot, isNext ? lastActAt(plot) : settledAtOf(plot));
    this.onBeat?.(beat);
  }

  /** Plays the story's next beat. After the last one, it hands the run over to the free stage. */
  forward(): boolean {
    const beat = this.beat.value;
    if (beat === null || this.machine.refusal.value !== null) return false;
    if (beat + 1 < BEATS.length) this.tell(beat + 1);
    else this.whenReady((run) => this.handOver(run));
    return true;
  }

  /** Opens the free stage, unless the visitor has left the last beat while its run was computed. */
  private handOver(run: RunView): void {
    if (this.beat.value !== BEATS.length - 1) return;
    this.isAfterStory = true;
    this.beat.value = null;
    this.setPace(run);
    this.onPlot?.(this.plot.value);
  }

  /** Returns to the story's previous beat, if there is one. */
  back(): boolean {
    const beat = this.beat.value ?? 0;
    if (beat > 0) this.tell(beat - 1);
    return beat > 0;
  }

  /**
   * Switches the view, keeping the run and the time. An open explanation closes: only the quorums
   * view can draw it.
   */
  showView(view: View): void {
    const run = this.machine.main.value;
    if (run === null || view === this.view.value) return;
    this.view.value = view;
    this.onView?.();
    if (this.machine.why.value !== null) this.closeWhy();
    else if (this.isOwn.value) this.setPace(run);
  }

  /**
   * Replaces the user's knobs and actions with the current view's example, and plays everything
   * after the first write.
   */
  playExample(): void {
    const plot = readPlot(VIEWS[this.view.value].plot);
    this.machine.node.value = null;
    this.previous.value = null;
    this.open(plot, EXAMPLE_US);
    this.onPlot?.(plot);
  }

  /** Drops all actions except the initial write, and keeps the knobs. */
  startAgain(): void {
    this.show({ ...this.plot.value, acts: FIRST_PLOT.acts });
    this.onPlot?.(this.plot.value);
  }

  /**
   * Runs the same actions with changed knobs. If the last action is a shopper's request, it is
   * played again, unless the run has background traffic.
   */
  turn(turn: Partial<Knobs>): void {
    this.whenReady((run) => {
      const { knobs, acts } = this.plot.value;
      this.previous.value = { run, knobs };
      const plot = { knobs: turned(knobs, turn), acts };
      const isRequest = SHOPPERS.some((name) => name === acts.at(-1)?.of);
      const isCounted = this.staging.value.traffic.length > 0;
      this.open(plot, isRequest && !isCounted ? lastActAt(plot) : this.now);
      this.onPlot?.(plot);
    });
  }

  /**
   * Adds an action at the time that {@link timeFor} chooses, and drops any later actions. If the
   * run would be too long, it sets `notice` instead.
   */
  act(kind: Act["kind"], of = ""): void {
    this.whenReady((run) => {
      const atMs = Math.floor(this.timeFor(of, run) / 1_000) + 1;
      const { knobs, acts: all } = this.plot.value;
      const acts = [...all.filter((act) => act.atMs < atMs), { atMs, kind, of }];
      if (acts.length > ACTS_MAX || atMs > AT_MS_MAX) {
        this.notice.value = "This run is as long as it can be. Start again.";
        return;
      }
      // The comparison of counts ends, because this action's effects would be mistaken for the
      // knob's.
      this.previous.value = null;
      const sloppy = knobs.sloppy && !(kind === "split" && this.mayTurnSloppyOff);
      this.open({ knobs: { ...knobs, sloppy }, acts }, atMs * 1_000);
      this.onPlot?.(this.plot.value);
    });
  }

  /**
   * True if a split should also turn Sloppy off. In the anti-entropy view, a hint would repair the
   * cart before any tree is compared. After earlier faults Sloppy stays on, because turning it off
   * would change their outcome.
   */
  get mayTurnSloppyOff(): boolean {
    const { faults = [] } = this.staging.value.scenario;
    return this.view.value === "anti-entropy" && faults.length === 0;
  }

  /**
   * The instructions, if any, that the user must follow first for a split, a write and a heal to
   * end in a tree comparison.
   */
  get beforeComparison(): string {
    const { knobs: { n, sloppy }, acts } = this.plot.value;
    const { members, running } = this.staging.value.at((acts.at(-1)?.atMs ?? 0) + SETTLE_MS);
    // After "Start again" there are no faults, so the split itself turns Sloppy off.
    let first = "";
    if (running.length < members.length) first = "Start again first. ";
    else if (sloppy && !this.mayTurnSloppyOff) first = "Turn Sloppy off first. ";
    return n === 1 ? `${first}Raise N to 2 or more. ` : first;
  }

  /**
   * Returns the actions of a node's menu. They are appended to the plot's actions or, for any other
   * run, edit its scenario.
   */
  actsOn(run: RunView): NodeActs {
    if (!this.isOwn.value) return lastingActs(this.machine, run);
    return {
      offered: (id) => this.staging.value.at(this.now / 1_000).offered(id, this.plot.value.knobs.n),
      apply: (act, id) => this.act(actOf(act), id),
    };
  }

  acceptLoss(): void {
    if (this.isOwn.value) this.act("accept");
    else acceptLoss(this.machine);
  }

  /**
   * The captions of the plot's actions. Undefined for any other run, whose marks supply its
   * captions.
   */
  get happenings(): readonly Happening[] | undefined {
    return this.isOwn.value ? this.shownStaging.happenings : undefined;
  }

  /**
   * The current time in virtual µs. An explanation rewinds the machine temporarily, which does not
   * change this time.
   */
  get now(): number {
    const { why, at } = this.machine;
    return why.value === null ? at.value : Math.max(this.returnAt ?? 0, at.value);
  }

  ask(example: Mark | OperationView): void {
    const { machine } = this;
    this.showView("quorums");
    this.returnAt = machine.playing.value && machine.why.value === null && !this.hasTraffic
      ? this.settledAt
      : this.now;
    if ("outcome" in example) machine.askWhyServed(example);
    else machine.askWhy(example);
  }

  closeWhy(): void {
    const { machine, now } = this;
    machine.askWhy(null);
    machine.playing.value = false;
    machine.goTo(now);
    this.returnAt = null;
    if (this.isOwn.value) machine.key.value = CART;
    this.onRun(machine.main.value as RunView);
  }

  /**
   * The time at which the effects of all actions have settled, in virtual µs. A request to a paused
   * node can outlast {@link SETTLE_MS}.
   */
  private get settledAt(): number {
    const ends = (this.machine.main.value?.operations ?? [])
      .filter(({ key, client }) => key === CART && client >= 0)
      .map(({ endedAt }) => (Math.floor(endedAt / ROUND_US) + 1) * ROUND_US - 1);
    return Math.max(settledAtOf(this.plot.value), ...ends.filter(Number.isFinite));
  }

  private get hasTraffic(): boolean {
    return this.staging.value.hasTraffic(this.now / 1_000);
  }

  /**
   * Returns the time for a new action. While idle time is being skipped, the action goes to the end
   * of that time. It goes to the current time if it can overlap with traffic or another client's
   * request, or if time is paused. A shopper whose request is still open always waits.
   */
  private timeFor(actor: string, { operations }: RunView): number {
    const { now, machine } = this;
    const open = operations.filter(({ key, startedAt, endedAt }) =>
      key === CART && startedAt <= now && now < endedAt
    ).map(({ client }) => SHOPPERS[client]);
    const isBusy = open.some((name) => name === actor);
    const isSkipping = machine.playing.value && machine.why.value === null && !this.hasTraffic;
    // The anti-entropy view shows no requests, so a click there is not meant to overlap with one.
    const mayMeet = open.length > 0 && this.view.value !== "anti-entropy";
    return isBusy || (isSkipping && !mayMeet) ? Math.max(now, this.settledAt) : now;
  }

  private whenReady(act: (run: RunView) => void): void {
    const run = this.machine.main.value;
    if (run !== null && this.machine.progress.value === null) act(run);
    else this.waiting.push(() => this.whenReady(act));
  }

  private open(plot: Plot, at: number): void {
    const { machine } = this;
    batch(() => {
      this.plot.value = plot;
      this.picked.value = [];
      this.returnAt = null;
      this.notice.value = null;
      machine.playing.value = false;
      machine.open(this.staging.value.scenario, { ...UNCHANGED, at });
      machine.key.value = CART;
    });
  }

  private onRun(run: RunView): void {
    const { machine } = this;
    if (this.isOwn.value) {
      this.shownStaging = this.staging.value;
      const ends = this.staging.value.traffic.map(({ toMs }) => toMs * 1_000);
      this.setPace(run);
      this.playTo(this.isStill ? this.settledAt : Math.max(this.settledAt, ...ends));
    } else {
      const marksByKind = [...Map.groupBy(run.marks, ({ kind }) => kind).values()];
      const firsts = marksByKind.flatMap(([first]) => first?.at ?? []);
      const stops = firsts.filter((at) => at < run.shownUntil);
      machine.pace.value = paceOf(run, [...stops, run.shownUntil], OTHER_RUN_MS);
    }
    for (const act of this.waiting.splice(0)) act();
  }

  private setPace(run: RunView): void {
    const { settledAt } = this;
    this.machine.pace.value = this.beat.value === null
      ? paceIn(this.view.value, run, this.staging.value, settledAt)
      : paceOfBeat(run, lastActAt(this.plot.value), settledAt);
  }

  /** Replays only the requests that the open explanation mentions. */
  private replay(): void {
    const { machine } = this;
    const asked = machine.why.value;
    const run = machine.main.value;
    const ids = asked?.explanation?.operations ?? [];
    const first = run?.operations[(ids[0] ?? 0) - 1];
    if (!asked || !run || first === undefined || this.isStill) return;
    const isFollowed = ({ operation }: { operation: number }) => ids.includes(operation);
    machine.pace.value = paceFollowing(run, isFollowed, [asked.at, run.shownUntil]);
    machine.goTo(first.startedAt);
    this.playTo(asked.at);
  }

  private playTo(at: number): void {
    const { machine } = this;
    if (machine.at.value >= at) return;
    if (this.isStill) return machine.goTo(at);
    machine.playing.value = true;
    machine.haltAt = at;
  }
}

function lastActAt({ acts }: Plot): number {
  return (acts.at(-1)?.atMs ?? 0) * 1_000;
}

/**
 * Returns when the last action has settled, in virtual µs. It is 1 µs early, so the next action
 * gets a round time.
 */
function settledAtOf(plot: Plot): number {
  return lastActAt(plot) + SETTLE_MS * 1_000 - 1;
}
