/**
 * Tracks which requests the user's function caused after it ended the drawn faults.
 *
 * A request's time does not tell, because heartbeats and workers keep sending. Its sender does not
 * tell either, because the function may write through a server. So causality is traced: the turn in
 * which the function resumes is marked, and each timer and request passes the mark of its turn on
 * to the turn that it wakes. Messages on sockets are delivered by timers, so they carry the mark
 * too.
 */
import type { RepairCall } from "../cluster.ts";
import { LiveRun, type Wait } from "../live_run.ts";

/** What the user's function did after its `settle()` or `heal()` ended the drawn faults. */
export interface AfterFaults {
  readonly fromUs: number;
  /** The ids of the requests that the function caused after the faults ended. */
  readonly requests: Set<number>;
  /** The times of the function's `settle()` calls, from the end of the faults on, in µs. */
  readonly settlesUs: number[];
}

export class TracedRun extends LiveRun {
  afterFaults: AfterFaults | null = null;
  private isMarked = false;

  /**
   * Records a call of `settle` or `heal`. `haveFaultsEnded` is false for a call before the
   * function's first request, which does not end the drawn faults.
   */
  onRepair(call: RepairCall, haveFaultsEnded: boolean): void {
    const { now } = this.world;
    // Clear the mark: a process that resumes as its fault ends is not acting for the function.
    this.isMarked = false;
    if (haveFaultsEnded) this.afterFaults ??= { fromUs: now, requests: new Set(), settlesUs: [] };
    if (call === "settle") this.afterFaults?.settlesUs.push(now);
  }

  /** Marks the turn in which the user's function resumes after `settle` or `heal`. */
  onRepaired(): void {
    this.isMarked = this.afterFaults !== null;
  }

  override after(ms: number, callback: () => void, isDeadline?: boolean): Wait {
    return super.after(ms, this.withMark(callback), isDeadline);
  }

  override request(...[given, ended]: Parameters<LiveRun["request"]>): Wait {
    const wait = super.request(given, this.withMark(ended));
    if (this.isMarked) this.afterFaults?.requests.add(this.run.driver.history.size);
    return wait;
  }

  private withMark<Args extends unknown[]>(
    callback: (...args: Args) => void,
  ): (...args: Args) => void {
    const { isMarked } = this;
    return (...args) => {
      this.isMarked = isMarked;
      callback(...args);
    };
  }
}
