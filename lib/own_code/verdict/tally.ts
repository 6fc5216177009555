/** Counts what the passing seeds of `fuzz` have exercised, and warns if they have tested little. */
import { isWrite } from "../../simulation/workload/history.ts";
import { formatCount, plural } from "../../text/format.ts";
import { serverName } from "../exchanges/exchange_log.ts";
import type { ServerUse } from "../sandbox.ts";
import type { Trial } from "../trial.ts";
import type { Warnings } from "../warnings.ts";
import { Routes } from "./routes.ts";
import { isFaulted, testsAfterFaults } from "./unfaulted.ts";

const NO_REQUEST = "No request has reached the cluster: give your application cluster.urls";
const IDLE_PROCESSES =
  "No process has sent a request to the cluster in any seed, and your function " +
  "has written nothing. Check that your requests reach the right handler";
const NEVER_ASKED = "was never asked in any seed, so its handlers were not tested. " +
  "Send your requests to its address, or do not start it";
const NEVER_SERVED = "has failed every request in every seed, with a status from 500 or no answer";
const IF_MOCK = "If it is a mock that should fail, start it outside a process";
const USE_SETUP =
  "Faults begin with your requests, and settle() and heal() end them for good: write a fixture in `setup`";

export class Tally {
  seeds = 0;
  unproven = 0;
  faults = 0;
  readonly operations = { total: 0, ok: 0, failed: 0, indeterminate: 0 };
  /** For each label of `cluster.sometimes`, the number of seeds in which it was true. */
  readonly conditions = new Map<string, number>();
  private readonly routes = new Routes();
  /** The number of seeds in which no fault hit a request or a process of the user's function. */
  private withoutFaults = 0;
  /** The number of seeds in which faults seem to have hit only the writing of a fixture. */
  private fixtureOnly = 0;
  /** For each process, true if it sent or received a message in any seed. */
  private readonly processes = new Map<string, boolean>();
  /** For each process, the number of seeds that ended with it in a loop of exits and restarts. */
  private readonly loops = new Map<string, number>();
  /** True if, after `setup`, any seed had a write or a request from a process. */
  private hasUsedStore = false;
  /** For each server, the number of seeds in which it listened, and all that it did in any seed. */
  private readonly servers = new Map<string, { seeds: number; uses: Set<ServerUse> }>();

  get unfaulted(): number {
    return this.withoutFaults + (this.isTestLate ? this.fixtureOnly : 0);
  }

  /**
   * True if the user's test seems to begin only after the faults have ended. Most faulted seeds
   * must agree, because in a few seeds the faults cut a real test so short that it looks like a
   * fixture.
   */
  private get isTestLate(): boolean {
    return this.fixtureOnly > (this.seeds - this.withoutFaults) / 2;
  }

  add(trial: Trial<unknown>): void {
    const { operations, processes, loops, servers } = this;
    this.seeds++;
    this.faults += trial.drawn.size;
    for (const count of ["total", "ok", "failed", "indeterminate"] as const) {
      operations[count] += trial.result.operations[count];
    }
    for (const name of trial.looping) loops.set(name, (loops.get(name) ?? 0) + 1);
    this.hasUsedStore ||= trial.operations.slice(trial.setupRequests).some((each) =>
      isWrite(each) || trial.senders.has(each.id)
    );
    for (const { name, hasMessages } of trial.processes) {
      if (!processes.get(name)) processes.set(name, hasMessages);
    }
    for (const [name, uses] of trial.servers) {
      const known = servers.get(name) ?? { seeds: 0, uses };
      servers.set(name, { seeds: known.seeds + 1, uses: new Set([...known.uses, ...uses]) });
    }
    for (const [label, isTrue] of trial.conditions) {
      this.conditions.set(label, (this.conditions.get(label) ?? 0) + Number(isTrue));
    }
    this.routes.add(trial.http);
    if (!hasWritten(trial)) this.unproven++;
    if (!isFaulted(trial)) this.withoutFaults++;
    else if (testsAfterFaults(trial)) this.fixtureOnly++;
  }

  warn(warnings: Warnings, drawsFaults: boolean): void {
    this.warnOfUnused(warnings, drawsFaults);
    if (!drawsFaults) return;
    const { seeds, unfaulted, unproven, operations: { total } } = this;
    const share = (count: number): string => `${formatCount(count)} of ${plural(seeds, "seed")}`;
    if (unfaulted > seeds / 2) {
      const what = this.isTestLate
        ? "the writes after settle() or heal(), which seem to be the part under test"
        : "a request of your function";
      const why = total === 0 ? NO_REQUEST : USE_SETUP;
      warnings.add("unfaulted", `In ${share(unfaulted)} no fault met ${what} (unfaulted). ${why}`);
    } else if (total === 0) {
      warnings.add("unused-store", NO_REQUEST);
    }
    if (unproven > seeds / 2 && total > 0) {
      const which = unproven === seeds ? "any seed" : share(unproven);
      warnings.add(
        "unproven",
        `No write was acknowledged in ${which} (unproven), so they show little`,
      );
    } else if (total > 0 && !this.hasUsedStore && [...this.processes.values()].includes(true)) {
      warnings.add("unused-store", IDLE_PROCESSES);
    }
  }

  private warnOfUnused(warnings: Warnings, drawsFaults: boolean): void {
    for (const [name, seeds] of this.loops) {
      if (seeds <= this.seeds / 2) continue;
      warnings.add(
        "restart-loop",
        `Process ${name} was exiting and restarting in a loop at the end of most seeds, so it may never work`,
        name,
      );
    }
    const unused = [...this.processes.keys()].filter((name) =>
      drawsFaults && !this.processes.get(name)
    );
    for (const name of unused) {
      warnings.add(
        "unused-process",
        `Process ${name} had no request or connection in any seed, so it was never crashed or paused. ` +
          "Code runs where it is called, and a server where it listens: do that in start or in run()",
        name,
      );
    }
    const failing = new Set<string>();
    for (const [server, { seeds, uses }] of this.servers) {
      // Only warn of a server that most seeds had. A server on a random port has a new name in each
      // seed, and in a single seed a crash may keep the client from reaching it.
      if (uses.has("served") || seeds <= this.seeds / 2) continue;
      if (unused.some((name) => server.startsWith(serverName(name, "")))) continue;
      failing.add(server);
      const head = `The server of ${server}`;
      const failure = `${head} ${NEVER_SERVED}${this.routes.failureAt(server)}. ${IF_MOCK}`;
      if (uses.has("asked")) warnings.add("failing-server", failure, server);
      else warnings.add("unused-server", `${head} ${NEVER_ASKED}`, server);
    }
    this.routes.warn(warnings, this.seeds, failing);
  }
}

/** True if a write was acknowledged. Writes of `setup` count only if the function sent no write. */
function hasWritten({ operations, setupRequests }: Trial<unknown>): boolean {
  const writes = operations.filter(isWrite);
  const own = writes.filter(({ id }) => id > setupRequests);
  return (own.length > 0 ? own : writes).some(({ outcome }) => outcome === "ok");
}
