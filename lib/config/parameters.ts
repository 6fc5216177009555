/**
 * The parameters of experiments, as data: each has a type, a default, a range and a description.
 * `--set name=value` and the dashboard's forms supply text. An error names the parameter, its value
 * and what is allowed.
 */
import { N_MAX } from "../dynamo/types/config.ts";
import { withoutUnit } from "../random/duration.ts";
import { parseLegs, SpecError } from "../random/latency.ts";
import { CURVE_FORMAT, parseCurve } from "../random/load_curve.ts";
import type { ParameterInput } from "./parameter_input.ts";

/**
 * One problem with a user's parameters. `parameter` is null if it concerns the request as a whole.
 */
interface ParameterIssue {
  readonly parameter: string | null;
  readonly message: string;
}

/** The error for invalid parameters. Its message is meant for the user. */
export class ParameterError extends Error {
  override name = "ParameterError";

  constructor(
    message: string,
    /**
     * One entry for each invalid parameter, so that a form can show each error next to its field.
     */
    readonly issues: readonly ParameterIssue[] = [{ parameter: null, message }],
  ) {
    super(message);
  }

  /**
   * Returns the error for one parameter. `message` follows the parameter's name, as in "must be at
   * least 1".
   */
  static of(parameter: string, message: string): ParameterError {
    return new ParameterError(`parameter '${parameter}' ${message}`, [{ parameter, message }]);
  }
}

/**
 * The value of a parameter. It is always valid JSON, so that a result can record its parameters.
 */
export type ParameterValue = string | number | boolean | readonly (string | number)[];

const TEXT: ParameterInput = { kind: "text" };

interface Parameter<V extends ParameterValue = ParameterValue> {
  readonly about: string;
  readonly default: V;
  /** A description of the allowed values, for help and error messages. */
  readonly allowed: string;
  readonly input: ParameterInput;
  /** Parses the parameter's text. Throws a {@link ParameterError} that says what is allowed. */
  readonly parse: (text: string) => V;
}

export type Parameters = { readonly [name: string]: Parameter };
export type Values<P extends Parameters> = {
  readonly [K in keyof P]: ReturnType<P[K]["parse"]>;
};

interface Described<V> {
  readonly default: V;
  readonly about: string;
}
interface Bounds {
  readonly least: number;
  readonly most: number;
}

// Kinds -------------------------------------------------------------------------------------------

export function integer(given: Described<number> & Bounds): Parameter<number> {
  const allowed = `a whole number from ${given.least} to ${given.most}`;
  const input = numberInput(given, true);
  return {
    ...described(given),
    allowed,
    input,
    parse: (text) => wholeWithin(text, given, allowed),
  };
}

export function decimal(given: Described<number> & Bounds): Parameter<number> {
  const allowed = `a number from ${given.least} to ${given.most}`;
  const input = numberInput(given, false);
  return { ...described(given), allowed, input, parse: (text) => within(text, given, allowed) };
}

export function integers(
  given: Described<readonly number[]> & Bounds,
): Parameter<readonly number[]> {
  const allowed = `whole numbers from ${given.least} to ${given.most}, separated by commas`;
  const parse = (text: string) => listOf(text, (item) => wholeWithin(item, given, allowed));
  return { ...described(given), allowed, input: TEXT, parse };
}

export function decimals(
  given: Described<readonly number[]> & Bounds,
): Parameter<readonly number[]> {
  const allowed = `numbers from ${given.least} to ${given.most}, separated by commas`;
  const parse = (text: string) => listOf(text, (item) => within(item, given, allowed));
  return { ...described(given), allowed, input: TEXT, parse };
}

export function flag(given: Described<boolean>): Parameter<boolean> {
  const allowed = "true or false";
  const parse = (text: string) => {
    if (text === "true" || text === "false") return text === "true";
    return refuse(text, allowed);
  };
  return { ...described(given), allowed, input: { kind: "flag" }, parse };
}

export function choice<const T extends string>(
  choices: readonly T[],
  given: Described<NoInfer<T>>,
): Parameter<T> {
  const allowed = `one of ${choices.join(", ")}`;
  const input = { kind: "choice" as const, options: choices };
  const parse = (text: string) => choices.find((one) => one === text) ?? refuse(text, allowed);
  return { ...described(given), allowed, input, parse };
}

/** Defines a parameter whose value is a list of some of the names in `all`. */
export function choices<const T extends string>(
  all: readonly T[],
  given: Described<readonly NoInfer<T>[]>,
): Parameter<readonly T[]> {
  const allowed = `some of ${all.join(", ")}, separated by commas`;
  const parse = (text: string) =>
    listOf(text, (item) => all.find((one) => one === item) ?? refuse(item, allowed));
  return { ...described(given), allowed, input: { kind: "choices", options: all }, parse };
}

/**
 * Defines a parameter whose value is a latency spec for all kinds of messages (see
 * `lib/random/latency.ts`).
 */
export function latency(given: Described<string>): Parameter<string> {
  const allowed = "a latency spec such as all=10, exp(1), W=…;A=…;R=…;S=… or a profile's name";
  return { ...described(given), allowed, input: TEXT, parse: readLatency };
}

/**
 * Defines a parameter whose value is a list of latency specs. They are separated by `|`, because
 * specs contain commas and semicolons. Commas may separate simple specs, as in
 * `LNKD-SSD,LNKD-DISK`, which is how {@link formatValue} writes them.
 */
export function latencies(given: Described<readonly string[]>): Parameter<readonly string[]> {
  const allowed = "latency specs or profile names, separated by |";
  const parse = (text: string) => {
    // Apart from a list, a comma can stand only in brackets, or after a leg's name, as in `A,R=1`.
    const hasOnlySimpleSpecs = !/[|;(]|\b([WARS]|other|remote)\s*,/.test(text);
    return listOf(text, readLatency, hasOnlySimpleSpecs ? "," : "|");
  };
  return { ...described(given), allowed, input: TEXT, parse };
}

/**
 * Defines a parameter whose value is a load curve. The value stays text, for `parseCurve` to parse.
 */
export function curve(given: Described<string>): Parameter<string> {
  const parse = (text: string) => {
    try {
      parseCurve(text);
      return text;
    } catch (error) {
      if (error instanceof RangeError) throw new ParameterError(`is not valid: ${error.message}`);
      throw error;
    }
  };
  return { ...described(given), allowed: CURVE_FORMAT, input: TEXT, parse };
}

/**
 * N, R and W: a key has N replicas, a get waits for R replies, and a put for W acknowledgements.
 */
export interface Quorums {
  readonly n: number;
  readonly r: number;
  readonly w: number;
}

/**
 * Defines a parameter whose value is a list of N/R/W configurations such as `3/1/1`. They stay
 * text, for {@link quorumsOf} to parse.
 */
export function quorums(
  given: Described<readonly string[]>,
): Parameter<readonly string[]> {
  const allowed =
    `N/R/W such as 3/2/2, R and W from 1 to N, N at most ${N_MAX}, separated by commas`;
  const parse = (text: string) =>
    listOf(text, (item) => {
      quorumsOf(item);
      return item;
    });
  return { ...described(given), allowed, input: TEXT, parse };
}

/**
 * Parses `N/R/W`. Throws {@link ParameterError} unless N is from 1 to `N_MAX`, and R and W are from
 * 1 to N.
 */
export function quorumsOf(text: string): Quorums {
  const [n = 0, r = 0, w = 0] = /^\d+\/\d+\/\d+$/.test(text) ? text.split("/").map(Number) : [];
  if (n < 1 || n > N_MAX) refuse(text, `N/R/W such as 3/2/2, N from 1 to ${N_MAX}`);
  if (r < 1 || r > n) refuse(text, `N/R/W with R from 1 to N, ${n}`);
  if (w < 1 || w > n) refuse(text, `N/R/W with W from 1 to N, ${n}`);
  return { n, r, w };
}

/**
 * Defines the parameter for the width of a histogram's buckets. All lines of one plot need the same
 * width to be comparable.
 */
export function bucketMs(defaultMs: number): Parameter<number> {
  return decimal({
    default: defaultMs,
    least: 0.001,
    most: 60_000,
    about: "width of the histogram's buckets, ms; the 60th and later ones are merged",
  });
}

// Reading -----------------------------------------------------------------------------------------

/**
 * Parses the given texts, and uses the defaults for the other parameters. Throws one {@link
 * ParameterError} that lists every invalid or unknown parameter.
 */
export function readParameters<P extends Parameters>(
  parameters: P,
  given: Readonly<Record<string, string>>,
): Values<P> {
  const names = Object.keys(parameters);
  const errors: ParameterError[] = [];
  for (const name of Object.keys(given).filter((each) => !names.includes(each))) {
    const message = `unknown parameter '${name}': there are ${names.join(", ")}`;
    errors.push(new ParameterError(message, [{ parameter: name, message }]));
  }
  const values: [string, ParameterValue][] = [];
  for (const [name, parameter] of Object.entries(parameters)) {
    // A parameter whose name ends in "Ms" also accepts times in other units, such as "2s", even
    // inside a list.
    const text = name.endsWith("Ms")
      ? given[name]?.split(",").map(withoutUnit).join()
      : given[name];
    try {
      values.push([name, text === undefined ? parameter.default : parameter.parse(text)]);
    } catch (error) {
      if (!(error instanceof ParameterError)) throw error;
      errors.push(ParameterError.of(name, error.message));
    }
  }
  if (errors.length > 0) {
    const message = errors.map((error) => error.message).join("; ");
    throw new ParameterError(message, errors.flatMap(({ issues }) => issues));
  }
  return Object.fromEntries(values) as Values<P>;
}

/** Formats a parameter's value as text, for help, forms and reports. */
export function formatValue(value: ParameterValue): string {
  if (!Array.isArray(value)) return `${value}`;
  // A list is joined with "|" if an item looks like a latency spec, which may contain commas.
  const isSpecs = value.some((item) => typeof item === "string" && /[,;(]/.test(item));
  return value.join(isSpecs ? "|" : ",");
}

/**
 * Throws {@link ParameterError} if the parameter `name` exceeds `most`. `limit` names that bound in
 * the message, and is usually another parameter.
 */
export function requireAtMost(name: string, value: number, limit: string, most: number): void {
  if (value > most) {
    throw ParameterError.of(name, `must be at most ${limit}, ${most}: it is ${value}`);
  }
}

/**
 * Throws {@link ParameterError} if any of the N/R/W configurations has an N above the number of
 * nodes.
 */
export function requireNodes(quorums: readonly string[], nodes: number): void {
  for (const each of quorums) {
    if (quorumsOf(each).n > nodes) {
      throw ParameterError.of("nodes", `must be at least N of ${each}: it is ${nodes}`);
    }
  }
}

function numberInput({ least, most }: Bounds, isWhole: boolean): ParameterInput {
  return { kind: "number", isWhole, least, most };
}

function described<V>({ default: value, about }: Described<V>): Described<V> {
  return { default: value, about };
}

function refuse(text: string, allowed: string): never {
  throw new ParameterError(`must be ${allowed}: it is '${text}'`);
}

/**
 * Parses a list with `read`, and refuses duplicates, because a point that runs twice would be drawn
 * over itself.
 */
function listOf<T>(text: string, read: (item: string) => T, separator = ","): T[] {
  const items = text.split(separator).map((item) => read(item.trim()));
  const twice = items.find((item, i) => items.indexOf(item) < i);
  if (twice !== undefined) {
    throw new ParameterError(`must name each value once: it names ${twice} twice`);
  }
  return items;
}

function within(text: string, { least, most }: Bounds, allowed: string): number {
  const value = text.trim() === "" ? NaN : Number(text);
  return value >= least && value <= most ? value : refuse(text, allowed);
}

function wholeWithin(text: string, bounds: Bounds, allowed: string): number {
  const value = within(text, bounds, allowed);
  return Number.isInteger(value) ? value : refuse(text, allowed);
}

function readLatency(text: string): string {
  try {
    if (parseLegs(text).far === undefined) return text;
    throw new ParameterError("must be without far=, which not every engine has: use remote=");
  } catch (error) {
    if (error instanceof SpecError) {
      throw new ParameterError(`must be a latency spec: ${error.message}`);
    }
    throw error;
  }
}
