/**
 * The parts that all steps of the exercise share: the `Step` interface, the judging of calls to the
 * student's function, and the clusters to run.
 */
import type { RunOptions } from "../../lib/simulation/run.ts";
import { parseScenario, type Scenario } from "../../lib/simulation/scenario/scenario.ts";
import { faultsFor } from "../../lib/simulation/scenario/swarm.ts";

/** The student's function. It may throw, or return anything. */
export type Solution = (...args: unknown[]) => unknown;

export interface Step {
  /** The step's name. Its starter file is called `NAME.ts`. */
  readonly name: string;
  readonly title: string;
  /** The name of the function that the student's file must export. */
  readonly exported: string;
  readonly parameters: string;
  /** The text of the starter file. `starterOf` adds the `export` keyword to its function. */
  readonly starter: string;
  /** The end of the success message: what a function that passes has achieved. */
  readonly praise: string;
  /** True if the report of a failure should list the messages between the nodes. */
  readonly showsMessages: boolean;
  scenario(seed: number): Scenario;
  /**
   * Prepares one simulated run with the student's function. If `isStrict` is set, a wrong result
   * ends the run with an exception, so that the run fails and can be shrunk. The step `cart` is
   * always strict, and `merge` never.
   */
  attempt(solution: Solution, isStrict: boolean): Attempt;
}

interface Attempt {
  readonly options: RunOptions;
  /**
   * Called after the run. Returns a description of a call that went wrong, or undefined if there is
   * none. `violation` is the message of the failed check, if any.
   */
  witness(violation: string | undefined): string | undefined;
}

/**
 * Thrown when a call of the student's function ends the run. The message is written for the
 * student.
 */
export class CallError extends Error {
  override name = "CallError";
}

/**
 * Formats a message about a wrong call: the sentence "Your TEXT:", and below it a line for each
 * named value.
 */
export function describeCall(text: string, values: Readonly<Record<string, string>>): string {
  const width = Math.max(...Object.keys(values).map((name) => name.length));
  const lines = Object.entries(values).map(([name, text]) => `  ${name.padEnd(width)} = ${text}\n`);
  return `Your ${text}:\n${lines.join("")}`;
}

interface Call<Result> {
  /** The call as messages show it, such as `compare(a, b)`. */
  readonly name: string;
  readonly inputs: Readonly<Record<string, unknown>>;
  readonly expected: Result;
  /** The required type of the result, in words that follow "must return". */
  readonly shape: string;
  hasShape(result: unknown): result is Result;
  /**
   * Returns what is wrong with a result, in words that follow the call's name, or null if the
   * result is right.
   */
  mistake(result: Result): string | null;
}

/**
 * Calls the student's function during one run, and keeps the call that best explains a failure: the
 * first that ended the run, or else the first with a wrong result.
 */
export class Calls {
  witness: string | undefined;
  private hasThrown = false;

  constructor(private readonly solution: Solution, private readonly isStrict: boolean) {}

  make<Result>({ name, inputs, expected, shape, hasShape, mistake }: Call<Result>): Result {
    const describe = (how: string, more = {}) =>
      describeCall(
        `${name} ${how}`,
        Object.fromEntries(Object.entries({ ...inputs, ...more }).map(([k, v]) => [k, shown(v)])),
      );
    let result: unknown;
    try {
      // The function gets copies, so that changing its input has no effect on the run.
      result = this.solution(...structuredClone(Object.values(inputs)));
    } catch (error) {
      this.stop(describe(`threw ${error}`));
    }
    if (!hasShape(result)) this.stop(describe(`must return ${shape}`, { returned: result }));
    const how = mistake(result);
    if (how === null) return result;
    this.witness ??= describe(how, { returned: result, expected });
    return this.isStrict ? this.stop(this.witness) : result;
  }

  private stop(witness: string): never {
    if (!this.hasThrown) this.witness = witness;
    this.hasThrown = true;
    throw new CallError(witness);
  }
}

export function shown(value: unknown): string {
  return Deno.inspect(value, { depth: 5, breakLength: Infinity, compact: true });
}

/** Returns the shape check for a result that must be one of these words. */
export function oneOf<Word extends string>(
  words: readonly Word[],
): Pick<Call<Word>, "shape" | "hasShape"> {
  return {
    shape: `one of ${words.map((word) => `"${word}"`).join(", ")}`,
    hasShape: (result): result is Word => words.includes(result as Word),
  };
}

/**
 * Returns a scenario of five nodes in which nodes crash and the network splits. Without a
 * `workload`, four clients compete for two keys.
 */
export function faultyCluster(seed: number, config: object, workload?: object): Scenario {
  const calm = parseScenario({
    name: `exercise ${seed}`,
    seed,
    nodes: 5,
    config: { timeoutMs: 100, ...config },
    network: { latency: "uniform(1,8)" },
    workload: workload ??
      {
        clients: 4,
        operations: 60,
        keys: 2,
        think: "exp(0.1)",
        acts: { get: 2, put: 1, update: 4 },
      },
  });
  return parseScenario({ ...calm, faults: faultsFor(calm, ["partition", "crash"]) });
}
