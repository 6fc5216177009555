/** The processes of one run, by their names. */
import { routerOf } from "../../client/ambient.ts";
import type { Fault } from "../../faults/faults.ts";
import { US_PER_MS } from "../../faults/link_rules.ts";
import type { Untimed } from "../live_run.ts";
import type { Passage, Surroundings } from "../surroundings.ts";
import { ApplicationProcess } from "./application_process.ts";
import { CleanUps } from "./clean_ups.ts";
import { isCrash } from "./fault_schedule.ts";
import { processOf, readProcessFault } from "./process_faults.ts";

/** When a fault can be drawn: at a message, before a first start, or first thing for a process of `setup`. */
export type Occasion = Passage | "new" | "running";

export class Processes {
  onOccasion: (name: string, occasion: Occasion, atUs: number) => void = () => {};
  readonly cleanUps: CleanUps;
  private readonly byName = new Map<string, ApplicationProcess>();

  constructor(private readonly main: Surroundings) {
    this.cleanUps = new CleanUps(main);
  }

  /** With those that only a listed fault names. */
  get all(): ApplicationProcess[] {
    return [...this.byName.values()];
  }

  get declared(): ApplicationProcess[] {
    return this.all.filter(({ isDeclared }) => isDeclared);
  }

  /** How they could be the reason that the function waits for ever. */
  get hindrances(): string[] {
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
        `process ${other}`,
        `process ignores the option '${other}': it has only restart`,
      );
    }
    const process = this.named(name);
    this.onOccasion(name, "new", world.now);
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

  /** Takes back those of the faults that have not begun, and returns them. */
  cancel(faults: readonly Fault[]): Fault[] {
    return faults.filter((fault) => this.all.some((process) => process.faults.cancel(fault)));
  }

  /** A clock stays as it is: setting it right could turn it back amid a test's last checks. */
  heal(isMeant: (fault: Fault) => boolean): void {
    for (const { faults } of this.all) {
      faults.end((fault) => fault.kind !== "clock-skew" && isMeant(fault));
    }
  }

  private named(name: string): ApplicationProcess {
    const process = this.byName.get(name) ??
      new ApplicationProcess(
        name,
        this.main,
        this.cleanUps,
        (passage, atUs) => this.onOccasion(name, passage, atUs),
      );
    this.byName.set(name, process);
    return process;
  }
}
