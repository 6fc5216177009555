/** A part of the application that is started, crashes, and is started again, as under a supervisor. */
import { type Router, routerOf } from "../../client/ambient.ts";
import type { Passage, Surroundings } from "../surroundings.ts";
import { FaultSchedule } from "./fault_schedule.ts";
import { ProcessSurroundings } from "./process_surroundings.ts";

/** A call of `run` that has not ended. */
interface Call {
  readonly begin: () => void;
  readonly crash: () => void;
}

/** A `start` may return without awaiting its server, which Fastify opens some turns later. */
const LISTEN_MS = 5;

export class ApplicationProcess {
  readonly faults: FaultSchedule;
  hasMessages = false;
  /** Null until it is declared: faults can be listed for it earlier. */
  private start: (() => unknown) | null = null;
  private starts = 0;
  /** Null while it is down. */
  private surroundings: ProcessSurroundings | null = null;
  /** Null until `start` has returned. */
  private started: { readonly value: unknown } | null = null;
  private readonly calls = new Set<Call>();

  constructor(
    readonly name: string,
    private readonly main: Surroundings,
    private readonly observe: (passage: Passage, atUs: number) => void,
  ) {
    this.faults = new FaultSchedule(main.live, () => this.followFaults());
  }

  get isDeclared(): boolean {
    return this.start !== null;
  }

  get isUp(): boolean {
    return this.started !== null;
  }

  get isBehind(): boolean {
    return (this.surroundings?.backlog.length ?? 0) > 0;
  }

  declare(start: () => unknown): void {
    this.faults.beginDue();
    this.start = start;
    this.main.starting.add(this.name);
    this.main.onEnd(() => this.surroundings?.end());
    this.followFaults();
  }

  onMessage(passage: Passage, atUs: number): void {
    this.hasMessages = true;
    this.observe(passage, atUs);
  }

  run<T>(work: (started: never) => T | PromiseLike<T>): Promise<T> {
    if (typeof work !== "function") throw new TypeError("run needs a function");
    const { live, current: caller } = this.main;
    // Made here, so that its stack shows the call.
    const crashed = new Error(
      `Process ${this.name} has crashed before the work of run() ended. ` +
        'Under fuzz, expect that and catch the code "crashed"',
    );
    return new Promise((resolve, reject) => {
      const end = (settle: () => void): void => {
        if (!this.calls.delete(call)) return;
        live.openCalls--;
        caller.deliver(settle);
      };
      const perform = (): Promise<void> =>
        new Promise<T>((done) => done(work(this.started?.value as never))).then(
          (value) => end(() => resolve(value)),
          (error) => end(() => reject(error)),
        );
      const call: Call = {
        begin: () => this.enter(perform),
        crash: () => end(() => reject(Object.assign(crashed, { code: "crashed" }))),
      };
      caller.deliver(() => {
        this.calls.add(call);
        live.openCalls++;
        if (this.isUp) call.begin();
      });
    });
  }

  private followFaults(): void {
    const { surroundings, faults: { isDown }, start } = this;
    if (surroundings === null) {
      if (!isDown && start !== null && !this.main.isOver) this.launch(start);
    } else if (isDown) {
      this.surroundings = this.started = null;
      surroundings.end();
      for (const call of this.calls) call.crash();
    } else {
      surroundings.onFaultsChanged();
    }
  }

  private launch(start: () => unknown): void {
    const surroundings = this.surroundings = new ProcessSurroundings(
      this.main,
      this,
      this.starts++,
    );
    this.enter(async () => {
      try {
        const result = start();
        const value = typeof Object(result).then === "function" ? await result : result;
        if (surroundings.hasEnded) return;
        this.started = { value };
        surroundings.after(LISTEN_MS, () => this.main.starting.delete(this.name));
        for (const call of [...this.calls]) call.begin();
      } catch (error) {
        surroundings.fail(error);
      }
    });
  }

  private enter(act: () => unknown): void {
    const { surroundings } = this;
    surroundings?.deliver(() => (routerOf() as Router).enter(surroundings, act));
  }
}
