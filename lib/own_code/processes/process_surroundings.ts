/**
 * The surroundings of a process from one start to its crash. JavaScript cannot be interrupted, so a process
 * is stopped at its border: what would wake it or leave it waits during a pause, and is dropped after a
 * crash. Its promises then never settle, so not even a `finally` runs.
 */
import type { NodeRequest } from "../../client/http.ts";
import type { Wait } from "../live_run.ts";
import { aborted, type Answer, broken, silence } from "../simulated_answers.ts";
import { nodeOf } from "../simulated_host.ts";
import { type Host, type Passage, Surroundings } from "../surroundings.ts";
import type { FaultSchedule } from "./fault_schedule.ts";

interface Owner {
  readonly name: string;
  readonly faults: FaultSchedule;
  /** A fault that is added for `atUs` meets the process before the message passes. */
  onMessage(passage: Passage, atUs: number): void;
  onExit(code: number): void;
}

const REFUSAL_MS = 1;

export class ProcessSurroundings extends Surroundings {
  override readonly processName: string;
  /** What was due during a pause, in its order. */
  readonly backlog: (() => void)[] = [];
  /** The requests that were lost in a partition. Each looks whether that has ended. */
  private readonly lost = new Set<() => void>();

  constructor(main: Surroundings, private readonly owner: Owner, start: number) {
    super(main.live, main.exchanged, main, `start ${start} of ${owner.name}`);
    this.processName = owner.name;
  }

  override get clockOffsetMs(): number {
    return this.owner.faults.clockOffsetMs;
  }

  override deliver(act: () => void): void {
    // A fault that is due may end this start. None may begin while the listeners for its exit run.
    if (!this.hasEnded) this.owner.faults.beginDue();
    if (this.hasEnded) return;
    if (this.owner.faults.isPaused || this.backlog.length > 0) this.backlog.push(act);
    else act();
  }

  override pass(passage: Passage, act: () => void): void {
    if (this.hasEnded) return;
    // A request leaves in the next microsecond. That tells a fault before it from one before the answer
    // that has led to it, between which the process has run.
    const atUs = this.live.world.now + (passage.isLeaving ? 1 : 0);
    if (!this.owner.faults.isPaused) this.owner.onMessage(passage, atUs);
    this.owner.faults.beginDue(atUs);
    this.deliver(act);
  }

  /** A service never stops its timers, so they do not prolong the run. */
  override after(ms: number, act: () => void, isLimit = false): Wait {
    let isCancelled = false;
    const due = (): void => this.deliver(() => isCancelled || act());
    const timer = this.hasEnded ? undefined : super.after(ms, due, isLimit);
    timer?.keep(false);
    const cancel = (): void => {
      isCancelled = true;
      timer?.cancel();
    };
    return { cancel, keep: () => {} };
  }

  override fail(error: unknown): boolean {
    return this.hasEnded || this.main.fail(error);
  }

  /**
   * Only the first exit counts, and none after a crash. Its listeners can send nothing, but can still change
   * files. `callListeners` returns the code that they leave.
   */
  override exit(code: number, callListeners = () => code): Error {
    if (!this.hasEnded) {
      this.end();
      this.owner.onExit(callListeners());
    }
    this.hasExited = true;
    return new Error(`Process ${this.processName} has exited, which this error only simulates`);
  }

  override isRefusedBy(node: string): boolean {
    const cut = this.owner.faults.cutFrom(node);
    return cut === undefined ? super.isRefusedBy(node) : cut.how === "refuse";
  }

  override newClientHost(host: Host = super.newClientHost()): Host {
    return {
      nowMs: () => host.nowMs(),
      newWriterId: () => host.newWriterId(),
      warn: (kind, text) => host.warn(kind, text),
      after: (ms, act, isLimit) => this.after(ms, act, isLimit).cancel,
      send: (request) => this.sendThrough(host, request),
    };
  }

  onFaultsChanged(): void {
    for (const look of this.lost) look();
    this.catchUp();
  }

  /** One act in each turn, as the event loop of a process that continues would do it. */
  private catchUp(): void {
    if (this.backlog.length === 0) return;
    this.live.after(0, () => {
      if (this.hasEnded || this.owner.faults.isPaused) return;
      this.backlog.shift()?.();
      this.catchUp();
    });
  }

  private sendThrough(host: Host, request: NodeRequest): Promise<Answer> {
    const { live, exchanged, owner: { faults, name } } = this;
    const node = nodeOf(live, request.url);
    // The host rejects such an address.
    if (node === undefined) return host.send(request);
    const isWrite = request.method !== "GET";
    const pass = (isLeaving: boolean, act: () => void): void =>
      request.isBackground ? this.deliver(act) : this.pass({ isLeaving, isWrite }, act);
    const sentAtMs = host.nowMs();
    let isCut = false;
    const getsThrough = (): boolean => !(isCut ||= faults.cutFrom(node) !== undefined);
    const onLines = (piece: Uint8Array): void =>
      pass(false, () => getsThrough() && request.onLines?.(piece));
    return new Promise((resolve, reject) => {
      const lose = (isSent: boolean): void =>
        this.lose(request, node, isSent, host.nowMs() - sentAtMs, resolve);
      pass(true, () => {
        if (!getsThrough()) return lose(false);
        const { history } = live.run.driver;
        const firstId = history.size + 1;
        host.send({ ...request, onLines }).then(
          (answer) =>
            pass(false, () => "error" in answer || getsThrough() ? resolve(answer) : lose(true)),
          reject,
        );
        for (let id = firstId; id <= history.size; id++) exchanged.senders.set(id, name);
      });
    });
  }

  /** A partition refuses at once, or is silent until it ends and the connection turns out to be broken. */
  private lose(
    { signal, timeoutMs }: NodeRequest,
    node: string,
    isSent: boolean,
    waitedMs: number,
    answered: (answer: Answer) => void,
  ): void {
    const { faults } = this.owner;
    if ((faults.cutFrom(node)?.how ?? "refuse") === "refuse") {
      this.after(REFUSAL_MS, () => answered(broken(node, isSent ? "reset" : "refused")));
      return;
    }
    const end = (answer: Answer): void => {
      timer.cancel();
      this.lost.delete(look);
      signal?.removeEventListener("abort", look);
      this.deliver(() => answered(answer));
    };
    const look = (): void => {
      if (signal?.aborted) end(aborted(false));
      else if (faults.cutFrom(node) === undefined) end(broken(node, "reset"));
    };
    const timer = this.after(timeoutMs - waitedMs, () => end(silence(node, timeoutMs)));
    this.lost.add(look);
    signal?.addEventListener("abort", look);
    look();
  }
}
