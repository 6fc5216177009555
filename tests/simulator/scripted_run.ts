/** For tests: a scripted simulation that can be inspected while it runs. */
import { mutantNamed } from "../../lib/simulation/mutants/mutants.ts";
import { Run } from "../../lib/simulation/run.ts";
import { parseScenario } from "../../lib/simulation/scenario/scenario.ts";

export const KEYS = Array.from({ length: 20 }, (_, i) => `k${i}`);
const CONFIG = {
  n: 3,
  r: 2,
  w: 2,
  partitions: 8,
  gossipIntervalMs: 200,
  antiEntropyIntervalMs: 500,
};

/** Returns one operation `act` for each key, sent to n1. */
export const each = (act: string, atMs: number, options = {}, keys = KEYS) =>
  keys.map((key, i) => ({
    atUs: (atMs + 5 * i) * 1_000,
    client: 0,
    act,
    key,
    node: "n1",
    options,
  }));

export function scenarioOf(
  nodes: number,
  config: object,
  faults: object[],
  ...operations: object[][]
) {
  const workload = { kind: "script", clients: 1, operations: operations.flat() };
  return { nodes, config: { ...CONFIG, ...config }, faults, workload } as never;
}

export function play(scenario: never, mutant?: string) {
  const hook = mutant === undefined ? {} : { hook: mutantNamed(mutant)?.createHook() as never };
  const run = Run.start(parseScenario(scenario), hook);
  return {
    run,
    until(ms: number) {
      while ((run.simulation.nextAt ?? 0) < ms * 1_000) run.step();
      return run.simulation;
    },
    end() {
      while (!run.advance(100_000));
      return run.result();
    },
    /**
     * Returns the distinct results of the operations that began within half a second after `atMs`:
     * the number of values, or the reason for a failure.
     */
    answers: (atMs: number) => [
      ...new Set(
        run.driver.history.operations
          .filter(({ startedAt }) => startedAt >= atMs * 1_000 && startedAt < (atMs + 500) * 1_000)
          .map(({ outcome, reason, returned }) => outcome === "ok" ? returned.length : reason),
      ),
    ],
  };
}
