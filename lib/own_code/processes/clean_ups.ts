/**
 * The callbacks that were passed to `cluster.onEnd`.
 *
 * The state of a real process's modules dies with the process. A simulated process shares its
 * modules with later starts, so the user needs a way to reset them. Each callback runs in a sandbox
 * that has already ended, so it cannot save anything that a real crash would have lost.
 */
import { type Router, routerOf } from "../../client/ambient.ts";
import type { Sandbox } from "../sandbox.ts";
import { FaultSchedule } from "./fault_schedule.ts";
import { ProcessSandbox } from "./process_sandbox.ts";

interface CleanUp {
  readonly owner: Sandbox;
  readonly callback: () => unknown;
}

export class CleanUps {
  private readonly waiting = new Set<CleanUp>();

  constructor(private readonly main: Sandbox) {}

  get isEmpty(): boolean {
    return this.waiting.size === 0;
  }

  add(callback: () => unknown): void {
    if (typeof callback !== "function") throw new TypeError("onEnd needs a function");
    if (routerOf() === undefined) throw new Error('onEnd needs import "dynamo-simulator/globals"');
    const { current: owner, live } = this.main;
    this.waiting.add({ owner, callback });
    // Clean up in a later turn: the crash may come inside a call of the library to be cleaned up.
    owner.onEnd(() => {
      if (!live.isOver) live.after(0, () => this.runDue());
    });
  }

  /** Runs the clean-up callbacks whose processes have ended. */
  runDue(): void {
    for (const cleanUp of this.waiting) if (cleanUp.owner.hasEnded) this.run(cleanUp);
  }

  runAll(): void {
    for (const { owner } of this.waiting) if (owner !== this.main) owner.end();
    for (const cleanUp of this.waiting) this.run(cleanUp);
  }

  private run(cleanUp: CleanUp): void {
    const { main } = this;
    this.waiting.delete(cleanUp);
    const ignore = (): void => {};
    const faults = new FaultSchedule(main.live, ignore);
    const nobody = { name: "onEnd", faults, onMessage: ignore, onExit: ignore };
    const dead = new ProcessSandbox(main, nobody, 0);
    dead.end();
    new Promise((done) => done((routerOf() as Router).enter(dead, cleanUp.callback)))
      .catch((error) => {
        if (!dead.hasExited) main.fail(error);
      });
  }
}
