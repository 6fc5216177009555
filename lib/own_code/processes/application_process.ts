/**
 * A simulated process of the user's application. It starts, crashes or exits, and starts again, as
 * it would under a supervisor. Each start gets a new `ProcessSandbox`.
 */
import { type Router, routerOf } from "../../client/ambient.ts";
import type { ProcessMessage, Sandbox } from "../sandbox.ts";
import type { CleanUps } from "./clean_ups.ts";
import { FaultSchedule } from "./fault_schedule.ts";
import { ProcessSandbox } from "./process_sandbox.ts";

/** An unfinished call of `Process.run`. */
interface Call {
  readonly begin: () => void;
  /** Rejects the call, because the process has crashed or exited. */
  readonly abandon: () => void;
}

/**
 * How long a process still counts as starting after its `start` has returned. `start` may not await
 * its server, and Fastify, for example, begins to listen some turns later.
 */
const LISTEN_MS = 5;
/** The delay between a supervised process's failed exit and its next start. */
const RESTART_MS = 100;

export class ApplicationProcess {
  readonly faults: FaultSchedule;
  hasMessages = false;
  /** The code of the process's last exit, or null if it has never exited. */
  exitCode: number | null = null;
  /** What the process does after its exit. Null if it has not exited since it last started. */
  afterExit: "stays down" | "restarts" | null = null;
  /** The times of the process's last three non-zero exits. An exit with code 0 clears the list. */
  private failedAtUs: number[] = [];
  private isSupervised = false;
  private readonly exitListeners: (() => void)[] = [];
  /**
   * The user's `start` function. Null if a listed fault names the process before it is declared.
   */
  private start: (() => unknown) | null = null;
  private starts = 0;
  /** The sandbox of the process's current start. Null while the process is down. */
  private sandbox: ProcessSandbox | null = null;
  /** Holds the result of `start`. Null until the current start has returned. */
  private started: { readonly value: unknown } | null = null;
  private readonly calls = new Set<Call>();

  constructor(
    readonly name: string,
    private readonly main: Sandbox,
    private readonly cleanUps: CleanUps,
    private readonly observe: (message: ProcessMessage, atUs: number) => void,
  ) {
    this.faults = new FaultSchedule(main.live, () => this.followFaults());
  }

  get isDeclared(): boolean {
    return this.start !== null;
  }

  get isUp(): boolean {
    return this.started !== null;
  }

  /** True if the process is not up but should come up, so `restart` and `settle` wait for it. */
  get isComingUp(): boolean {
    return !this.isUp && this.afterExit !== "stays down";
  }

  /**
   * True if the process is in a crash loop: it has had three non-zero exits in a row, and the time
   * since the third is no longer than the time from the first to the third.
   */
  get isLooping(): boolean {
    const [firstUs = 0, , lastUs] = this.failedAtUs;
    return lastUs !== undefined && this.main.live.world.now - lastUs <= lastUs - firstUs;
  }

  /** True if the process still has callbacks to run that became due while it was paused. */
  get hasBacklog(): boolean {
    return (this.sandbox?.backlog.length ?? 0) > 0;
  }

  declare(start: () => unknown, isSupervised: boolean): void {
    this.isSupervised = isSupervised;
    this.faults.beginDue();
    this.start = start;
    this.main.starting.add(this.name);
    this.main.onEnd(() => this.sandbox?.end());
    this.followFaults();
  }

  onMessage(message: ProcessMessage, atUs: number): void {
    this.hasMessages = true;
    this.observe(message, atUs);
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
    const restartUnlessStarted = (): void => {
      if (this.starts === starts) this.revive();
    };
    if (this.afterExit === "stays down") main.starting.delete(this.name);
    else main.after(RESTART_MS, restartUnlessStarted).keepAlive(false);
  }

  /** Lets the process start again after an exit, as soon as no crash fault keeps it down. */
  revive(): void {
    this.afterExit = null;
    this.followFaults();
  }

  exited(): Promise<number> {
    const { current: caller } = this.main;
    return new Promise((resolve) => {
      const notify = (code = this.exitCode as number): void => caller.deliver(() => resolve(code));
      if (this.afterExit === "stays down") notify();
      else this.exitListeners.push(notify);
    });
  }

  run<T>(work: (started: never) => T | PromiseLike<T>): Promise<T> {
    if (typeof work !== "function") throw new TypeError("run needs a function");
    const { live, current: caller } = this.main;
    // The error is created in advance, so that its stack shows the user's call of `run`.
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
        else if (!this.isComingUp) call.abandon();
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
    const { sandbox, faults: { isDown }, start } = this;
    if (sandbox === null) {
      if (!isDown && start !== null && this.afterExit === null && !this.main.isOver) {
        this.launch(start);
      }
    } else if (isDown) {
      this.stop();
    } else {
      sandbox.onFaultsChanged();
    }
  }

  private stop(): void {
    const { sandbox } = this;
    this.sandbox = null;
    this.started = null;
    sandbox?.end();
    for (const call of this.calls) call.abandon();
  }

  private launch(start: () => unknown): void {
    const { main } = this;
    const sandbox = new ProcessSandbox(main, this, this.starts++);
    this.sandbox = sandbox;
    const begin = (): void => this.callStart(sandbox, start);
    // Wait a turn: the previous start may still be writing a file, or closing a real port.
    if (this.starts > 1 && main.realWork.isHolding) sandbox.after(0, begin);
    else begin();
  }

  private callStart(sandbox: ProcessSandbox, start: () => unknown): void {
    this.cleanUps.runDue();
    this.enter(async () => {
      try {
        const result = start();
        const value = typeof Object(result).then === "function" ? await result : result;
        if (sandbox.hasEnded) return;
        this.started = { value };
        sandbox.after(LISTEN_MS, () => this.main.starting.delete(this.name));
        for (const call of [...this.calls]) call.begin();
      } catch (error) {
        sandbox.fail(error);
      } finally {
        // Asking for the current sandbox reports a race if real work has delayed `start`.
        routerOf()?.current();
      }
    });
  }

  private enter(callback: () => unknown): void {
    const { sandbox } = this;
    sandbox?.deliver(() => (routerOf() as Router).enter(sandbox, callback));
  }
}
