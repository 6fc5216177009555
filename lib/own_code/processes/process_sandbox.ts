/**
 * The sandbox of a process, from one start until its crash or exit.
 *
 * JavaScript cannot be interrupted, so a process is stopped at its boundary. Timers, answers and
 * outgoing messages are held back during a pause, and dropped after a crash. The process's pending
 * promises then never settle, so not even a `finally` block runs.
 */
import type { NodeRequest } from "../../client/http.ts";
import type { Wait } from "../live_run.ts";
import { aborted, connectionFailed, type SimulatedAnswer, timedOut } from "../simulated_answers.ts";
import { nodeOf } from "../simulated_host.ts";
import { type Host, type ProcessMessage, Sandbox } from "../sandbox.ts";
import type { FaultSchedule } from "./fault_schedule.ts";

interface Owner {
  readonly name: string;
  readonly faults: FaultSchedule;
  /**
   * Reports a message that is about to pass at `atUs`. If the callee schedules a fault for that
   * time, the fault begins before the message passes.
   */
  onMessage(message: ProcessMessage, atUs: number): void;
  onExit(code: number): void;
}

const REFUSAL_MS = 1;

export class ProcessSandbox extends Sandbox {
  override readonly processName: string;
  /** The callbacks that became due while the process was paused, oldest first. */
  readonly backlog: (() => void)[] = [];
  /**
   * One callback for each request lost in a partition, which checks whether the partition ended.
   */
  private readonly lost = new Set<() => void>();

  constructor(main: Sandbox, private readonly owner: Owner, start: number) {
    super(main.live, main.shared, main, `start ${start} of ${owner.name}`);
    this.processName = owner.name;
  }

  override get clockOffsetMs(): number {
    return this.owner.faults.clockOffsetMs;
  }

  override deliver(callback: () => void): void {
    // A due fault may end this sandbox. No fault may begin once it has ended, while the process's
    // exit listeners run.
    if (!this.hasEnded) this.owner.faults.beginDue();
    if (this.hasEnded) return;
    if (this.owner.faults.isPaused || this.backlog.length > 0) this.backlog.push(callback);
    else callback();
  }

  override deliverMessage(message: ProcessMessage, callback: () => void): void {
    if (this.hasEnded) return;
    // An outgoing message counts as sent in the next microsecond. This separates two faults: one
    // before an answer arrives, and one after the process has handled that answer but before its
    // next request leaves.
    const atUs = this.live.world.now + (message.isOutgoing ? 1 : 0);
    if (!this.owner.faults.isPaused) this.owner.onMessage(message, atUs);
    this.owner.faults.beginDue(atUs);
    this.deliver(callback);
  }

  /** Starts a timer that does not keep the run alive, because a service never stops its timers. */
  override after(ms: number, callback: () => void, isDeadline = false): Wait {
    let isCancelled = false;
    const due = (): void =>
      this.deliver(() => {
        if (!isCancelled) callback();
      });
    const timer = this.hasEnded ? undefined : super.after(ms, due, isDeadline);
    timer?.keepAlive(false);
    const cancel = (): void => {
      isCancelled = true;
      timer?.cancel();
    };
    return { cancel, keepAlive: () => {} };
  }

  override fail(error: unknown): boolean {
    return this.hasEnded || this.main.fail(error);
  }

  /**
   * Ends the process as `process.exit` would. A second exit, or one after a crash, is ignored.
   * `callListeners` runs the exit listeners and returns the final exit code. The listeners cannot
   * send anything, but can still change files.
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
      after: (ms, callback, isDeadline) => this.after(ms, callback, isDeadline).cancel,
      send: (request) => this.sendThrough(host, request),
    };
  }

  onFaultsChanged(): void {
    for (const check of this.lost) check();
    this.catchUp();
  }

  /** Works off the backlog, one callback per turn, as the event loop of a resumed process would. */
  private catchUp(): void {
    if (this.backlog.length === 0) return;
    this.live.after(0, () => {
      if (this.hasEnded || this.owner.faults.isPaused) return;
      this.backlog.shift()?.();
      this.catchUp();
    });
  }

  private sendThrough(host: Host, request: NodeRequest): Promise<SimulatedAnswer> {
    const { live, shared, owner: { faults, name } } = this;
    const node = nodeOf(live, request.url);
    // The address is not that of a node, so `host.send` rejects it with an explanation.
    if (node === undefined) return host.send(request);
    const isWrite = request.method !== "GET";
    const pass = (isOutgoing: boolean, callback: () => void): void =>
      request.isBackground
        ? this.deliver(callback)
        : this.deliverMessage({ isOutgoing, isWrite }, callback);
    const sentAtMs = host.nowMs();
    let isCut = false;
    // Once a partition has hit this request, its connection stays broken even if the partition ends.
    const getsThrough = (): boolean => {
      isCut ||= faults.cutFrom(node) !== undefined;
      return !isCut;
    };
    const onLines = (piece: Uint8Array): void =>
      pass(false, () => {
        if (getsThrough()) request.onLines?.(piece);
      });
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
        for (let id = firstId; id <= history.size; id++) shared.senders.set(id, name);
      });
    });
  }

  /**
   * Fails a request that a partition has cut off. A refusing partition fails it at once. A dropping
   * partition leaves it unanswered until it times out, or until the partition ends and the
   * connection is reset.
   */
  private lose(
    { signal, timeoutMs }: NodeRequest,
    node: string,
    isSent: boolean,
    waitedMs: number,
    answered: (answer: SimulatedAnswer) => void,
  ): void {
    const { faults } = this.owner;
    if ((faults.cutFrom(node)?.how ?? "refuse") === "refuse") {
      this.after(REFUSAL_MS, () => answered(connectionFailed(node, isSent ? "reset" : "refused")));
      return;
    }
    const end = (answer: SimulatedAnswer): void => {
      timer.cancel();
      this.lost.delete(check);
      signal?.removeEventListener("abort", check);
      this.deliver(() => answered(answer));
    };
    const check = (): void => {
      if (signal?.aborted) end(aborted(false));
      else if (faults.cutFrom(node) === undefined) end(connectionFailed(node, "reset"));
    };
    const timer = this.after(timeoutMs - waitedMs, () => end(timedOut(node, timeoutMs)));
    this.lost.add(check);
    signal?.addEventListener("abort", check);
    check();
  }
}
