/**
 * Whether a fault has met the part under test. That is what the function does until it first ends all
 * faults. But a function may also write a fixture, settle, and only then begin, when no fault is left.
 */
import type { ScriptedOperation } from "../simulation/workload/workload_plan.ts";
import type { LiveRun } from "./live_run.ts";

/** The requests between two ends of all faults. */
interface Phase {
  /** How many faults had taken effect at its beginning. */
  readonly feltBefore: number;
  readonly followsSettle: boolean;
  isSettled: boolean;
  isMet: boolean;
  puts: number;
  hasWrites: boolean;
}

export type Ending = "heal" | "settle" | "settled";

export class TestedPart {
  private readonly phases: Phase[] = [];
  private last: Ending | "request" = "heal";

  /** `hasSetup`: the user has said what the fixture is. */
  constructor(private readonly live: LiveRun, private readonly hasSetup: boolean) {}

  get isFaulted(): boolean {
    let [tested] = this.phases;
    let earlierPuts = 0;
    for (const phase of this.phases) {
      const { puts, hasWrites, followsSettle, isSettled } = phase;
      // At the very end, gets and a single put only check the result, and deletes clean up.
      const followsFixture = followsSettle && !this.hasSetup && (isSettled ? hasWrites : puts > 1);
      if (followsFixture || (puts > 0 && puts >= earlierPuts)) tested = phase;
      earlierPuts += puts;
    }
    return tested?.isMet ?? false;
  }

  onRequest(act: ScriptedOperation["act"], hasReturned: boolean): void {
    const { phases, last } = this;
    // What is requested while `settle()` waits, or after the function, is background work.
    if (last === "settle" || (hasReturned && phases.length > 0)) return;
    if (last !== "request") {
      const followsSettle = phases.at(-1)?.isSettled ?? false;
      const isMet = this.live.world.faults.active.size > 0;
      phases.push({
        feltBefore: this.felt,
        followsSettle,
        isSettled: false,
        isMet,
        puts: 0,
        hasWrites: false,
      });
    }
    this.last = "request";
    const phase = phases.at(-1) as Phase;
    phase.hasWrites ||= act !== "get" && act !== "list";
    if (act.startsWith("put")) phase.puts++;
  }

  onAnswer(): void {
    const phase = this.phases.at(-1);
    if (phase !== undefined) phase.isMet ||= this.felt > phase.feltBefore;
  }

  onFaultsEnded(by: Ending): void {
    this.onAnswer();
    this.last = by;
    const phase = this.phases.at(-1);
    if (phase !== undefined) phase.isSettled ||= by === "settle";
  }

  private get felt(): number {
    const { faults, router } = this.live.world;
    return Object.values(faults.tally.counts(router.network.felt)).reduce((a, b) => a + b, 0);
  }
}
