/**
 * Records the calls of a student's merge function during a run, and finds a call that shows what is
 * wrong with the function. A failed check describes replicas, but the student needs inputs and a
 * result.
 */
import { compareDots } from "../../lib/dynamo/versions/clock.ts";
import {
  sameDot,
  sameSiblings,
  type Siblings,
  versioning,
} from "../../lib/dynamo/versions/versions.ts";
import { describeSiblings } from "../../lib/simulation/report/describe.ts";
import { CallError, describeCall } from "./step.ts";

/**
 * A merge function: takes the versions that two replicas hold, and returns the versions to keep.
 */
export type Merge = (a: Siblings, b: Siblings) => Siblings;

interface Call {
  readonly a: Siblings;
  readonly b: Siblings;
  readonly result: Siblings;
}

/**
 * A counterexample for the student: what is wrong, and the named lists of versions that show it.
 */
interface Witness {
  readonly text: string;
  readonly lists: Readonly<Record<string, Siblings>>;
}

/** Thrown if the student's merge function throws, or does not return a list of versions. */
class MergeError extends CallError {
  override name = "MergeError";
  constructor(readonly witness: Witness) {
    super(describeWitness(witness));
  }
}

/**
 * Wraps the student's merge function for the store: the result's shape is checked, and its versions
 * are sorted by dot.
 */
export function checked(merge: Merge): Merge {
  return (a, b) => {
    const refuse = (how: string) => new MergeError({ text: `merge(a, b) ${how}`, lists: { a, b } });
    let result: Siblings;
    try {
      // The function gets copies, so that it changes no replica if it sorts or extends its input.
      result = merge([...a], [...b]);
    } catch (error) {
      throw refuse(`threw ${error}`);
    }
    const versions = result instanceof Object && Symbol.iterator in result ? [...result] : null;
    if (versions === null || !versions.every((version) => Array.isArray(version?.dot))) {
      throw refuse("returned no list of versions");
    }
    if (!versions.every(({ clock, value }) => Array.isArray(clock) && value !== undefined)) {
      throw refuse("returned a version without its clock or value: keep versions unchanged");
    }
    return versions.sort((x, y) => compareDots(x.dot, y.dot));
  };
}

export class MergeCalls {
  private readonly calls: Call[] = [];
  private thrown: Witness | undefined;

  constructor(private readonly watched: Merge) {}

  readonly merge: Merge = (a, b) => {
    try {
      const result = this.watched(a, b);
      this.calls.push({ a, b, result });
      return result;
    } catch (error) {
      if (error instanceof MergeError) this.thrown ??= error.witness;
      throw error;
    }
  };

  /**
   * Returns a counterexample for a failed check. That is a call that threw, or else a call that
   * breaks the algebraic law named in `message`, or else the first call with a wrong result.
   */
  witnessOf(message: string): Witness | undefined {
    const { calls, watched } = this;
    const first = (find: (call: Call) => Witness | undefined) =>
      calls.values().map(find).find((witness) => witness !== undefined);
    const law = Object.entries(LAWS).find(([name]) => message.includes(`not ${name}`))?.[1];
    const makers = new Map(calls.map((call) => [call.result, call]));
    return this.thrown ?? first((call) => law?.(watched, call, makers.get(call.a))) ??
      first(wrongResult);
  }
}

/**
 * Tests one algebraic law on a recorded call, and returns a counterexample if the law is broken.
 * `earlier` is the call whose result became this call's `a`.
 */
type Law = (merge: Merge, call: Call, earlier: Call | undefined) => Witness | undefined;

const LAWS: Readonly<Record<string, Law>> = {
  idempotent(merge, { a }) {
    const result = merge(a, a);
    return sameSiblings(result, a) ? undefined : {
      text: "merge is not idempotent: merge(a, a) must be a",
      lists: { a, "merge(a, a)": result },
    };
  },
  commutative(merge, { a, b, result }) {
    const swapped = merge(b, a);
    return sameSiblings(result, swapped) ? undefined : {
      text: "merge is not commutative: the order of a and b must not matter",
      lists: { a, b, "merge(a, b)": result, "merge(b, a)": swapped },
    };
  },
  associative(merge, { b: c, result }, earlier) {
    if (earlier === undefined) return undefined;
    const { a, b } = earlier;
    const other = merge(a, merge(b, c));
    return sameSiblings(result, other) ? undefined : {
      text: "merge is not associative: it must not matter which two are merged first",
      lists: { a, b, c, "merge(merge(a, b), c)": result, "merge(a, merge(b, c))": other },
    };
  },
};

function wrongResult({ a, b, result }: Call): Witness | undefined {
  const expected = versioning("dvv").merge(a, b);
  const onlyIn = (these: Siblings, those: Siblings) =>
    these.filter(({ dot }) => !those.some((other) => sameDot(other.dot, dot)));
  const dropped = onlyIn(expected, result);
  const kept = onlyIn(result, expected);
  const witness = (how: string): Witness => (
    { text: `merge ${how}`, lists: { a, b, "merge(a, b)": result, expected } }
  );
  if (dropped.length > 0) return witness("dropped a version that nothing had replaced");
  if (kept.length > 0) return witness("kept a version that another had replaced");
  if (result.length > expected.length) return witness("returned a version twice");
  return undefined;
}

export function describeWitness({ text, lists }: Witness): string {
  const values = Object.entries(lists).map(([name, list]) => [name, describeSiblings(list)]);
  return describeCall(text, Object.fromEntries(values)) +
    "A version reads: value (dot over {clock}). † is a tombstone.\n";
}
