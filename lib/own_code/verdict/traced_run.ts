/**
 * Tells which requests the function has caused after it ended the drawn faults. Their time cannot tell, as
 * heartbeats and workers go on. Nor can their sender, as the function may write through a server. So the
 * turn in which the function continues is marked, and each timer and request hands the mark of its turn on
 * to the turn that it wakes. Messages on sockets travel by timers, so they carry the mark too.
 */
import type { RepairCall } from "../cluster.ts";
import { LiveRun, type Wait } from "../live_run.ts";

/** What the function does after its `settle()` or `heal()` has ended the drawn faults. */
export interface Sequel {
  readonly fromUs: number;
  /** The ids of the requests that it has caused. */
  readonly requests: Set<number>;
  /** The times at which the function has called `settle()`, with the call that ended the faults. */
  readonly settlesUs: number[];
}

export class TracedRun extends LiveRun {
  sequel: Sequel | null = null;
  private isMarked = false;

  /** The function calls `settle` or `heal`. Before its first request, that does not end the drawn faults. */
  onRepair(call: RepairCall, haveFaultsEnded: boolean): void {
    const { now } = this.world;
    // A process that comes back with the end of its fault is not the function's work.
    this.isMarked = false;
    if (haveFaultsEnded) this.sequel ??= { fromUs: now, requests: new Set(), settlesUs: [] };
    if (call === "settle") this.sequel?.settlesUs.push(now);
  }

  /** The function continues after that call. */
  onRepaired(): void {
    this.isMarked = this.sequel !== null;
  }

  override after(ms: number, act: () => void, isLimit?: boolean): Wait {
    return super.after(ms, this.withMark(act), isLimit);
  }

  override request(...[given, ended]: Parameters<LiveRun["request"]>): Wait {
    const wait = super.request(given, this.withMark(ended));
    if (this.isMarked) this.sequel?.requests.add(this.run.driver.history.size);
    return wait;
  }

  private withMark<Args extends unknown[]>(act: (...args: Args) => void): (...args: Args) => void {
    const { isMarked } = this;
    return (...args) => {
      this.isMarked = isMarked;
      act(...args);
    };
  }
}
