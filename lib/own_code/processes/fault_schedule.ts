/** Begins and ends the faults of one process at their scheduled times. */
import { DURATION_MS_MAX, type Fault } from "../../faults/faults.ts";
import { US_PER_MS, usOf } from "../../faults/link_rules.ts";
import type { LiveRun, Wait } from "../live_run.ts";
import { durationOf } from "./process_faults.ts";

type Partition = Extract<Fault, { kind: "partition" }>;

export const isCrash = ({ kind }: Fault): boolean => kind === "crash" || kind === "restart";

export class FaultSchedule {
  readonly begun: Fault[] = [];
  /** The faults that have not begun yet, each with the timer that will begin it. */
  private readonly pending = new Map<Fault, Wait>();
  /** The faults in effect, each with the timer that will end it, or null if it has no set end. */
  private readonly active = new Map<Fault, Wait | null>();

  constructor(private readonly live: LiveRun, private readonly onChange: () => void) {}

  get isDown(): boolean {
    return [...this.active.keys()].some(isCrash);
  }

  get isPaused(): boolean {
    return [...this.active.keys()].some(({ kind }) => kind === "pause");
  }

  get clockOffsetMs(): number {
    return [...this.active.keys()].reduce((sum, each) => sum + ("byMs" in each ? each.byMs : 0), 0);
  }

  cutFrom(node: string): Partition | undefined {
    return [...this.active.keys()].find((fault): fault is Partition =>
      fault.kind === "partition" && fault.groups.slice(1).flat().includes(node)
    );
  }

  add(fault: Fault): void {
    this.pending.set(fault, this.at(fault.atMs, () => this.beginDue()));
  }

  /**
   * Begins the faults that are due by `untilUs`. The process calls this before everything that it
   * does. A fault therefore comes first in its microsecond, whether it was listed in advance or has
   * just been drawn.
   */
  beginDue(untilUs: number = this.live.world.now): void {
    for (const [fault, timer] of this.pending) {
      if (usOf(fault.atMs) > untilUs) continue;
      timer.cancel();
      this.pending.delete(fault);
      this.begun.push(fault);
      const lastsMs = durationOf(fault);
      const lift = (): void => {
        this.active.delete(fault);
        this.onChange();
      };
      this.active.set(
        fault,
        lastsMs < DURATION_MS_MAX ? this.at(fault.atMs + lastsMs, lift) : null,
      );
      if (isCrash(fault)) this.end(({ kind }) => kind === "pause");
      else this.onChange();
    }
  }

  /** Cancels a pending fault. Returns false if the fault is not pending in this schedule. */
  cancel(fault: Fault): boolean {
    this.pending.get(fault)?.cancel();
    return this.pending.delete(fault);
  }

  /** Ends the active faults that `matches` selects, and records how long they really lasted. */
  end(matches: (fault: Fault) => boolean): void {
    const { world, shortened } = this.live;
    for (const [fault, timer] of this.active) {
      if (!matches(fault)) continue;
      timer?.cancel();
      this.active.delete(fault);
      const lastedMs = Math.max(0, world.now / US_PER_MS - fault.atMs);
      shortened.set(fault, { ...fault, ["forMs" in fault ? "forMs" : "downMs"]: lastedMs });
    }
    this.onChange();
  }

  private at(atMs: number, callback: () => void): Wait {
    const timer = this.live.after((usOf(atMs) - this.live.world.now) / US_PER_MS, callback);
    timer.keepAlive(false);
    return timer;
  }
}
