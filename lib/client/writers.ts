/** Sets and counters that merge concurrent changes. Their common logic is in `state_writer.ts`. */
import { COUNTER, type CounterState, totalOf, withAmount } from "./counter.ts";
import { encode, type Mergeable, mergeSiblings } from "./mergeable.ts";
import {
  elementsOf,
  OBSERVED_REMOVE_SET,
  type SetState,
  withElements,
  withoutElements,
} from "./observed_remove_set.ts";
import {
  type ChangeResult,
  type ReadResult,
  StateWriter,
  type Store,
  type WriterOptions,
} from "./state_writer.ts";
import { JSON_TYPE, type Sibling, type Value } from "./values.ts";

export type { ReadResult, Store, WriterOptions } from "./state_writer.ts";

type StateResolver = (siblings: readonly Sibling[]) => Value;

/** Merges the siblings of a key that `SetWriter`s write. Throws a `TypeError` for other values. */
export const resolveSet: StateResolver = resolverOf(OBSERVED_REMOVE_SET);
/**
 * Merges the siblings of a key that `CounterWriter`s write. Throws a `TypeError` for other values.
 */
export const resolveCounter: StateResolver = resolverOf(COUNTER);

/**
 * A set of strings under one key. Reuse the writer: the id of every writer that adds an element
 * stays in the stored value for ever.
 */
export class SetWriter {
  private readonly writer: StateWriter<SetState>;

  constructor(client: Store, key: string) {
    this.writer = new StateWriter(OBSERVED_REMOVE_SET, client, key);
  }

  /** Reads the set's elements, in sorted order. */
  read(options: WriterOptions = {}): Promise<ReadResult<string[]>> {
    return this.writer.read(elementsOf, options);
  }

  /** Adds an element, or several in one change. */
  add(element: string | readonly string[], options: WriterOptions = {}): Promise<ChangeResult> {
    return this.writer.grow((state, id) => withElements(state, id, textsOf(element)), options);
  }

  /**
   * Removes elements by undoing the additions that this writer has seen. A concurrent one stays.
   */
  remove(element: string | readonly string[], options: WriterOptions = {}): Promise<ChangeResult> {
    return this.writer.shrink((state) => withoutElements(state, textsOf(element)), options);
  }

  /** Sends the set again after an indeterminate change. The outcome is never `failed`. */
  retry(options: WriterOptions = {}): Promise<ChangeResult> {
    return this.writer.retry(options);
  }
}

/**
 * A counter under one key. Reuse the writer: the id of every writer that adds an amount stays in
 * the stored value for ever.
 */
export class CounterWriter {
  private readonly writer: StateWriter<CounterState>;

  constructor(client: Store, key: string) {
    this.writer = new StateWriter(COUNTER, client, key);
  }

  read(options: WriterOptions = {}): Promise<ReadResult<number>> {
    return this.writer.read(totalOf, options);
  }

  /**
   * Adds an integer, which may be negative. After `indeterminate`, call `retry`, not `add` again.
   */
  add(amount: number, options: WriterOptions = {}): Promise<ChangeResult> {
    return this.writer.grow((state, id) => withAmount(state, id, amount), options);
  }

  /** Sends the counter again after an indeterminate change. The outcome is never `failed`. */
  retry(options: WriterOptions = {}): Promise<ChangeResult> {
    return this.writer.retry(options);
  }
}

function resolverOf<State>(kind: Mergeable<State>): StateResolver {
  return (siblings) => ({
    value: encode(kind, mergeSiblings(kind, siblings)),
    contentType: JSON_TYPE,
  });
}

/** Returns the elements as an array. Throws for a non-string, which no writer could read back. */
function textsOf(given: unknown): string[] {
  return Array.from(Array.isArray(given) ? given : [given], (element) => {
    if (typeof element === "string") return element;
    throw new TypeError(`element must be a string: its type is ${typeof element}`);
  });
}
