/** The registry of the application's processes in one run, by name. */
import { routerOf } from "../../client/ambient.ts";
import type { Fault } from "../../faults/faults.ts";
import { US_PER_MS } from "../../faults/link_rules.ts";
import type { Untimed } from "../live_run.ts";
import type { ProcessMessage, Sandbox } from "../sandbox.ts";
import { ApplicationProcess } from "./application_process.ts";
import { CleanUps } from "./clean_ups.ts";
import { isCrash } from "./fault_schedule.ts";
import { processOf, readProcessFault } from "./process_faults.ts";

/**
 * An event of a process at which `fuzz` can draw a fault:
 *
 * - a message that the process sends or receives;
 * - `new`: the process is about to start for the first time;
 * - `running`: the user's function begins, and `setup` has already started the process.
 */
export type ProcessEvent = ProcessMessage | "new" | "running";

export class Processes {
  onEvent: (name: string, event: ProcessEvent, atUs: number) => void = () => {};
  readonly cleanUps: CleanUps;
  private readonly byName = new Map<string, ApplicationProcess>();

  constructor(private readonly main: Sandbox) {
    this.cleanUps = new CleanUps(main);
  }

  /** All processes, including those that a listed fault names but nobody has declared. */
  get all(): ApplicationProcess[] {
    return [...this.byName.values()];
  }

  get declared(): ApplicationProcess[] {
    return this.all.filter(({ isDeclared }) => isDeclared);
  }

  /** One sentence for each process whose state could explain why the user's function hangs. */
  get stallReasons(): string[] {
    return this.declared.flatMap(({ name, isUp, faults, exitCode }) => {
      if (exitCode !== null) {
        return `Process ${name} has exited with code ${exitCode}, so its promises never settle`;
      }
      if (faults.isDown) return `Process ${name} is down until restart() or settle()`;
      if (faults.isPaused) return `Process ${name} is paused`;
      if (!isUp) return `The start of process ${name} has not returned, which run() waits for`;
      if (!faults.begun.some(isCrash)) return [];
      return `Process ${name} has crashed, so its promises never settle, and what it has locked ` +
        "stays locked. Create queues and locks in its start, and await its work through run()";
    });
  }

  find(name: string): ApplicationProcess | undefined {
    return this.declared.find((process) => process.name === name);
  }

  declare(name: string, start: () => unknown, options: unknown): ApplicationProcess {
    const { ids, world, warnings } = this.main.live;
    if (typeof name !== "string" || !/^\P{Cc}+$/u.test(name) || typeof start !== "function") {
      throw new TypeError('process needs a name and a function, as in process("shop", () => {})');
    }
    if (routerOf() === undefined) {
      throw new Error(
        'A process needs import "dynamo-simulator/globals", which tells whose timer or request a call is',
      );
    }
    if (ids.includes(name) || this.find(name) !== undefined) {
      const other = ids.includes(name) ? "a node" : "another process";
      throw new RangeError(`A process cannot be called ${JSON.stringify(name)}, as ${other} is`);
    }
    const { restart = false, ...others } = Object(options);
    if (typeof restart !== "boolean") throw new TypeError("restart must be true or false");
    for (const other of Object.keys(others)) {
      warnings.add(
        "unknown-option",
        `process ignores the option '${other}': it has only restart`,
        `process ${other}`,
      );
    }
    const process = this.named(name);
    this.onEvent(name, "new", world.now);
    process.declare(start, restart);
    return process;
  }

  schedule(fault: Fault): void {
    this.named(processOf(fault) as string).faults.add(fault);
  }

  begin(given: Untimed<Fault>): Fault {
    const { ids, world } = this.main.live;
    const fault = readProcessFault(given.kind, { ...given, atMs: world.now / US_PER_MS }, ids);
    const { faults } = this.named(processOf(fault) as string);
    faults.add(fault);
    faults.beginDue();
    return fault;
  }

  /** Cancels each of the given faults that has not begun yet, and returns the cancelled faults. */
  cancel(faults: readonly Fault[]): Fault[] {
    return faults.filter((fault) => this.all.some((process) => process.faults.cancel(fault)));
  }

  /**
   * Ends the faults of processes that `matches` selects, except clock skews. Correcting a clock
   * could turn time back in the middle of a test's final checks.
   */
  heal(matches: (fault: Fault) => boolean): void {
    for (const { faults } of this.all) {
      faults.end((fault) => fault.kind !== "clock-skew" && matches(fault));
    }
  }

  private named(name: string): ApplicationProcess {
    const process = this.byName.get(name) ??
      new ApplicationProcess(
        name,
        this.main,
        this.cleanUps,
        (message, atUs) => this.onEvent(name, message, atUs),
      );
    this.byName.set(name, process);
    return process;
  }
}
