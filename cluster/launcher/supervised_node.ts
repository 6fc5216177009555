/**
 * A node as its launcher sees it: its state, and the actions that the state allows.
 *
 *     starting ── ready ──▶ running ── pause ──▶ paused ── resume ──▶ running
 *                             │ kill, stop, or it ends by itself
 *                             ▼
 *                 killed · stopped · crashed ── restart ──▶ starting
 */
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import { emptyDirectory } from "./disk_copy.ts";
import { LaunchError } from "./launch_error.ts";
import {
  describeExit,
  NodeChild,
  type NodeExit,
  type NodeStart,
  type StopRequest,
} from "./node_process.ts";

export type NodeState = "starting" | "running" | "paused" | "stopped" | "killed" | "crashed";

/** The states in which a node has no process. It stays in such a state until somebody starts it. */
export const DEAD: readonly NodeState[] = ["stopped", "killed", "crashed"];

/** A snapshot of a node's process, as plain data. */
export interface NodeProcess {
  readonly id: NodeId;
  readonly url: string;
  /** The process id, or null while the node has no process. */
  readonly pid: number | null;
  /** The path of the node's data directory. */
  readonly data: string;
  readonly state: NodeState;
  /** How the node's last process ended, or null if none has ended yet. */
  readonly exit: NodeExit | null;
}

/**
 * How long a node may take to stop before it is killed, for each way of asking. SIGTERM gets the
 * same 10 s as in Docker.
 */
const STOP_GRACE_MS: Readonly<Record<StopRequest, number>> = { pipe: 5_000, signal: 10_000 };

export interface NodeListeners {
  readonly onState: (node: NodeProcess, before: NodeState) => void;
  readonly onOutput: (id: NodeId, line: string) => void;
}

export class SupervisedNode {
  private state: NodeState = "stopped";
  private child: NodeChild | null = null;
  private exit: NodeExit | null = null;
  private closed = false;
  /**
   * The name of the action in progress, or null. While one is in progress, all other actions but
   * `kill` are refused.
   */
  private action: string | null = null;
  /**
   * The state that the node enters when its process ends: `crashed`, unless the launcher ended it.
   */
  private endState: "stopped" | "killed" | "crashed" = "crashed";

  constructor(readonly start: NodeStart, private readonly listeners: NodeListeners) {}

  /** A snapshot of the node's current state and process. */
  get process(): NodeProcess {
    return {
      id: this.start.id,
      url: this.start.url,
      pid: this.child?.pid ?? null,
      data: this.start.directory,
      state: this.state,
      exit: this.exit,
    };
  }

  /** Kills the node with SIGKILL, even during another action. Resolves when the process is gone. */
  async kill(): Promise<void> {
    this.requireState("kill", ["running", "paused", "starting"]);
    if (this.action !== null) await this.end("SIGKILL", "killed");
    else await this.during("kill", () => this.end("SIGKILL", "killed"));
  }

  /**
   * Stops the node after it has completed its requests, or kills it after `STOP_GRACE_MS`. Resolves
   * when the process is gone.
   */
  async stop(by: StopRequest = "pipe"): Promise<void> {
    this.require("stop", ["running"]);
    await this.during("stop", () => this.end("SIGTERM", "stopped", by));
  }

  /** Suspends the node. It keeps its memory and its connections, but answers nothing. */
  async pause(): Promise<void> {
    this.require("pause", ["running"]);
    const child = this.child as NodeChild;
    // The state becomes `paused` before the wait, so that a `close` in the meantime knows to resume
    // the node.
    const paused = child.pause();
    this.become("paused");
    await paused;
  }

  async resume(): Promise<void> {
    this.require("resume", ["paused"]);
    await this.during("resume", () => this.unpause());
  }

  /**
   * Starts a new process with the same id, data and port, after stopping a running one. Resolves when
   * it serves.
   */
  restart(): Promise<void> {
    return this.relaunch("restart");
  }

  /** Like {@link restart}, but with an empty disk. */
  wipe(): Promise<void> {
    return this.relaunch("wipe", () => emptyDirectory(this.start.directory));
  }

  /**
   * Starts the process for the first time, and resolves when it serves. `others` is the number of
   * other nodes that start at the same time.
   */
  begin(others = 0): Promise<void> {
    return this.during("start", () => this.launch(others));
  }

  /** Ends the process in any state. Afterwards every action is refused. */
  async close(how: "SIGTERM" | "SIGKILL"): Promise<void> {
    this.closed = true;
    if (this.state === "paused" && how === "SIGTERM") await this.unpause();
    await this.end(how, how === "SIGTERM" ? "stopped" : "killed");
  }

  private async launch(others = 0): Promise<void> {
    const { id } = this.start;
    if (this.closed) {
      throw new LaunchError("unfit", `Cannot start node ${id}: its cluster is closed`);
    }
    const child = new NodeChild(this.start, (line) => this.listeners.onOutput(id, line), others);
    this.child = child;
    this.endState = "crashed";
    const exited = child.exited.then((exit) => this.onExit(child, exit));
    this.become("starting");
    try {
      await child.ready;
    } catch (error) {
      await exited;
      throw error;
    }
    // The process may already have ended again after printing its ready line.
    if (this.child === child) this.become("running");
    else throw new LaunchError("failed", `Node ${id} ended right after it had started to serve`);
  }

  private onExit(child: NodeChild, exit: NodeExit): void {
    if (this.child !== child) return;
    this.child = null;
    this.exit = exit;
    this.become(this.endState);
  }

  /**
   * Ends the process, and resolves when it is gone. A process that does not stop within the grace
   * period is killed.
   */
  private async end(
    signal: "SIGTERM" | "SIGKILL",
    state: "stopped" | "killed",
    by: StopRequest = "pipe",
  ): Promise<void> {
    const child = this.child;
    if (child === null) return;
    this.endState = state;
    if (signal === "SIGKILL") child.kill();
    else child.stop(by);
    const timer = setTimeout(() => child.kill(), STOP_GRACE_MS[by]);
    await child.exited;
    clearTimeout(timer);
  }

  private async relaunch(action: string, between?: () => Promise<void>): Promise<void> {
    this.require(action, ["running", "paused", ...DEAD]);
    await this.during(action, async () => {
      if (this.state === "paused") await this.unpause();
      await this.end("SIGTERM", "stopped");
      await between?.();
      await this.launch();
    });
  }

  private async unpause(): Promise<void> {
    await this.child?.resume();
    if (this.child !== null) this.become("running");
  }

  private become(state: NodeState): void {
    const before = this.state;
    this.state = state;
    if (before !== state) this.listeners.onState(this.process, before);
  }

  private require(action: string, states: readonly NodeState[]): void {
    if (this.action !== null) this.refuse(action, `its ${this.action} is in progress`);
    this.requireState(action, states);
  }

  private requireState(action: string, states: readonly NodeState[]): void {
    if (this.closed) this.refuse(action, "its cluster is closed");
    if (states.includes(this.state)) return;
    const how = this.state === "crashed" && this.exit !== null
      ? `crashed (${describeExit(this.exit)})`
      : this.state;
    this.refuse(action, `it must be ${states.join(" or ")}, and it is ${how}`);
  }

  private refuse(action: string, why: string): never {
    throw new LaunchError("unfit", `Cannot ${action} node ${this.start.id}: ${why}`);
  }

  private async during<T>(action: string, work: () => Promise<T>): Promise<T> {
    this.action = action;
    try {
      return await work();
    } finally {
      this.action = null;
    }
  }
}
