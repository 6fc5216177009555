/** What the steps of the ladder share: their shape, their clusters, and how a call is judged. */
import type { RunOptions } from "../../lib/simulation/run.ts";
import { parseScenario, type Scenario } from "../../lib/simulation/scenario/scenario.ts";
import { faultsFor } from "../../lib/simulation/scenario/swarm.ts";

/** The student's function. Nothing about it can be trusted. */
export type Solution = (...args: unknown[]) => unknown;

export interface Step {
  /** The starter file is `NAME.ts`. */
  readonly name: string;
  readonly title: string;
  /** The function that the file exports. */
  readonly exported: string;
  readonly parameters: string;
  /** The text of the starter file, whose function `starterOf` exports. */
  readonly starter: string;
  /** What is true of a function that passes. */
  readonly praise: string;
  /** Whether the messages between the nodes help to understand a failure. */
  readonly showsMessages: boolean;
  scenario(seed: number): Scenario;
  /** Prepares one run. If `isStrict`, a wrong result ends it, so that it can be shrunk. */
  attempt(solution: Solution, isStrict: boolean): Attempt;
}

interface Attempt {
  readonly options: RunOptions;
  /** After the run: a call that went wrong, in words. `violation` is what a check has found. */
  witness(violation: string | undefined): string | undefined;
}

/** A call after which the run cannot go on. The message is for the student. */
export class CallError extends Error {
  override name = "CallError";
}

/** A sentence, and below it the values that show it, each with its name. */
export function describeCall(text: string, values: Readonly<Record<string, string>>): string {
  const width = Math.max(...Object.keys(values).map((name) => name.length));
  const lines = Object.entries(values).map(([name, text]) => `  ${name.padEnd(width)} = ${text}\n`);
  return `Your ${text}:\n${lines.join("")}`;
}

interface Call<Result> {
  /** Such as `compare(a, b)`. */
  readonly name: string;
  readonly inputs: Readonly<Record<string, unknown>>;
  readonly expected: Result;
  /** What any result must be, in words. */
  readonly shape: string;
  hasShape(result: unknown): result is Result;
  /** What is wrong with a result, in words that follow the call's name; null if it is right. */
  mistake(result: Result): string | null;
}

/** Makes the calls of one run, and keeps the one that tells most about a failure. */
export class Calls {
  witness: string | undefined;
  private hasThrown = false;

  constructor(private readonly solution: Solution, private readonly isStrict: boolean) {}

  make<Result>({ name, inputs, expected, shape, hasShape, mistake }: Call<Result>): Result {
    const told = (how: string, more = {}) =>
      describeCall(
        `${name} ${how}`,
        Object.fromEntries(Object.entries({ ...inputs, ...more }).map(([k, v]) => [k, shown(v)])),
      );
    let result: unknown;
    try {
      // Copies, so that a function that changes its input changes nothing else.
      result = this.solution(...structuredClone(Object.values(inputs)));
    } catch (error) {
      this.stop(told(`threw ${error}`));
    }
    if (!hasShape(result)) this.stop(told(`must return ${shape}`, { returned: result }));
    const how = mistake(result);
    if (how === null) return result;
    this.witness ??= told(how, { returned: result, expected });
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

/** The shape of a result that is one of a few words. */
export function oneOf<Word extends string>(
  words: readonly Word[],
): Pick<Call<Word>, "shape" | "hasShape"> {
  return {
    shape: `one of ${words.map((word) => `"${word}"`).join(", ")}`,
    hasShape: (result): result is Word => words.includes(result as Word),
  };
}

/** Five nodes whose clients compete for two keys, while nodes crash and the network splits. */
export function troubledCluster(seed: number, config: object, workload?: object): Scenario {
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
