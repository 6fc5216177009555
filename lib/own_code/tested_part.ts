/**
 * Whether a fault has met the part under test. That is what the function does until it first ends all
 * faults. But a function may also write a fixture, settle, and only then begin, when no fault is left.
 */
import type { LiveRun } from "./live_run.ts";

/** The requests between two ends of all faults. */
interface Phase {
  /** How many faults had taken effect at its beginning. */
  readonly feltBefore: number;
  readonly followsSettle: boolean;
  isSettled: boolean;
  isMet: boolean;
  writes: number;
}

export class TestedPart {
  private readonly phases: Phase[] = [];
  private isOpen = false;

  /** `hasSetup`: the user has said what the fixture is. */
  constructor(private readonly live: LiveRun, private readonly hasSetup: boolean) {}

  get isFaulted(): boolean {
    let [tested] = this.phases;
    let earlierWrites = 0;
    for (const phase of this.phases) {
      const { writes, followsSettle, isSettled } = phase;
      const isBetweenSettles = followsSettle && isSettled && !this.hasSetup;
      if (writes > 0 && (writes >= earlierWrites || isBetweenSettles)) tested = phase;
      earlierWrites += writes;
    }
    return tested?.isMet ?? false;
  }

  onRequest(isWrite: boolean): void {
    if (!this.isOpen) {
      const followsSettle = this.phases.at(-1)?.isSettled ?? false;
      const isMet = this.live.world.faults.active.size > 0;
      this.phases.push({
        feltBefore: this.felt,
        followsSettle,
        isSettled: false,
        isMet,
        writes: 0,
      });
    }
    this.isOpen = true;
    if (isWrite) (this.phases.at(-1) as Phase).writes++;
  }

  onAnswer(): void {
    const last = this.phases.at(-1);
    if (last !== undefined) last.isMet ||= this.felt > last.feltBefore;
  }

  onFaultsEnded(by: "heal" | "settle"): void {
    this.onAnswer();
    this.isOpen = false;
    const last = this.phases.at(-1);
    if (last !== undefined) last.isSettled ||= by === "settle";
  }

  private get felt(): number {
    const { faults, router } = this.live.world;
    return Object.values(faults.tally.counts(router.network.felt)).reduce((a, b) => a + b, 0);
  }
}
