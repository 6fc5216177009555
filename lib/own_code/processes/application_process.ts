/** A part of the application that is started, crashes or exits, and is started again, as under a supervisor. */
import { type Router, routerOf } from "../../client/ambient.ts";
import type { Passage, Surroundings } from "../surroundings.ts";
import type { CleanUps } from "./clean_ups.ts";
import { FaultSchedule } from "./fault_schedule.ts";
import { ProcessSurroundings } from "./process_surroundings.ts";

/** A call of `run` that has not ended. */
interface Call {
  readonly begin: () => void;
  /** Rejects it, because the process has crashed or has exited. */
  readonly abandon: () => void;
}

/** A `start` may return without awaiting its server, which Fastify opens some turns later. */
const LISTEN_MS = 5;
/** The pause between an exit and the next start. */
const RESTART_MS = 100;

export class ApplicationProcess {
  readonly faults: FaultSchedule;
  hasMessages = false;
  /** Of its last exit. */
  exitCode: number | null = null;
  /** What follows an exit. Null while the process has not exited since its last start. */
  afterExit: "stays down" | "restarts" | null = null;
  /** The times of its last three exits with an error. */
  private failedAtUs: number[] = [];
  private isSupervised = false;
  private readonly exitListeners: (() => void)[] = [];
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
    private readonly cleanUps: CleanUps,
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

  /** Whether `restart` and `settle` have a reason to wait for it. */
  get isExpected(): boolean {
    return !this.isUp && this.afterExit !== "stays down";
  }

  /** Whether it has exited with an error three times, and has not lasted much longer since. */
  get isLooping(): boolean {
    const [firstUs = 0, , lastUs] = this.failedAtUs;
    return lastUs !== undefined && this.main.live.world.now - lastUs <= lastUs - firstUs;
  }

  get isBehind(): boolean {
    return (this.surroundings?.backlog.length ?? 0) > 0;
  }

  declare(start: () => unknown, isSupervised: boolean): void {
    this.isSupervised = isSupervised;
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

  onExit(code: number): void {
    const { main, starts } = this;
    this.exitCode = code;
    this.failedAtUs = code === 0 ? [] : [...this.failedAtUs.slice(-2), main.live.world.now];
    this.afterExit = code !== 0 && this.isSupervised ? "restarts" : "stays down";
    if (code !== 0 && !this.isSupervised) {
      const advice = "If a supervisor would start it again, declare it with { restart: true }";
      main.fail(new Error(`Process ${this.name} has exited with code ${code}. ${advice}`));
    }
    this.stop();
    for (const listener of this.exitListeners.splice(0)) listener();
    if (this.afterExit === "stays down") main.starting.delete(this.name);
    else main.after(RESTART_MS, () => this.starts === starts && this.revive()).keep(false);
  }

  /** Starts it again after an exit, as soon as no crash keeps it down. */
  revive(): void {
    this.afterExit = null;
    this.followFaults();
  }

  exited(): Promise<number> {
    const { current: caller } = this.main;
    return new Promise((resolve) => {
      const tell = (code = this.exitCode as number): void => caller.deliver(() => resolve(code));
      if (this.afterExit === "stays down") tell();
      else this.exitListeners.push(tell);
    });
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
        abandon: () => {
          const error = this.afterExit === null
            ? Object.assign(crashed, { code: "crashed" })
            : this.exitedError();
          end(() => reject(error));
        },
      };
      caller.deliver(() => {
        this.calls.add(call);
        live.openCalls++;
        if (this.isUp) call.begin();
        else if (!this.isExpected) call.abandon();
      });
    });
  }

  private exitedError(): Error {
    const { name, exitCode } = this;
    const message =
      `Process ${name} has exited with code ${exitCode} before the work of run() ended. ` +
      'If you expect that, catch the code "exited"';
    return Object.assign(new Error(message), { code: "exited", exitCode });
  }

  private followFaults(): void {
    const { surroundings, faults: { isDown }, start } = this;
    if (surroundings === null) {
      if (!isDown && start !== null && this.afterExit === null && !this.main.isOver) {
        this.launch(start);
      }
    } else if (isDown) {
      this.stop();
    } else {
      surroundings.onFaultsChanged();
    }
  }

  private stop(): void {
    const { surroundings } = this;
    this.surroundings = this.started = null;
    surroundings?.end();
    for (const call of this.calls) call.abandon();
  }

  private launch(start: () => unknown): void {
    const { main } = this;
    const surroundings = this.surroundings = new ProcessSurroundings(main, this, this.starts++);
    const begin = (): void => this.callStart(surroundings, start);
    // The last start may still be writing a file, or closing a real port.
    if (this.starts > 1 && main.realWork.isHolding) surroundings.after(0, begin);
    else begin();
  }

  private callStart(surroundings: ProcessSurroundings, start: () => unknown): void {
    this.cleanUps.runDue();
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
      } finally {
        // This notices a race, if real work has kept the start from ending in time.
        routerOf()?.current();
      }
    });
  }

  private enter(act: () => unknown): void {
    const { surroundings } = this;
    surroundings?.deliver(() => (routerOf() as Router).enter(surroundings, act));
  }
}
