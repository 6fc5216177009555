/**
 * Sets and counters in the store. A writer reads its key, merges the siblings with its own last
 * state, changes the result and puts it in their place.
 *
 * The own state matters because a read may miss the writer's last write, which the next change
 * would then number again. For the same reason an id lives no longer than its writer.
 *
 * Both also make a change safe in a lost range: the writer goes on from its own state, and a state
 * that a disk brings back merges like any other sibling. A read there fails, as a get does.
 */
import type { GetOptions, PutOptions, Resolver } from "./client.ts";
import { COUNTER, type CounterState, totalOf, withAmount } from "./counter.ts";
import { TIMING, type Timing } from "./deadline.ts";
import { realHost } from "./host.ts";
import { encode, type Mergeable, mergeSiblings, StateError } from "./mergeable.ts";
import {
  elementsOf,
  OBSERVED_REMOVE_SET,
  type SetState,
  withElement,
  withoutElement,
} from "./observed_remove_set.ts";
import {
  baseOfChange,
  type GetResult,
  markedLike,
  type PutResult,
  type RangeLost,
  type RequestError,
} from "./results.ts";

export type WriterOptions = Omit<GetOptions, "resolve"> & Pick<PutOptions, "w" | "pw">;
export type ReadResult<T> = { readonly outcome: "ok"; readonly value: T } | FailedRead;
type FailedRead = { readonly outcome: "failed"; readonly error: RequestError };
/** What a writer needs of a `DynamoClient`. */
export interface Store {
  get(key: string, options?: GetOptions): Promise<GetResult>;
  put(key: string, value: string, options?: PutOptions): Promise<PutResult>;
}

const JSON_TYPE = "application/json";
/** How often a change is tried while other writers fill the key between its get and its put. */
const ATTEMPTS_MAX = 10;

/** Merges the siblings of a key that `SetWriter`s write. Throws a `TypeError` for other values. */
export const resolveSet: Resolver = resolverOf(OBSERVED_REMOVE_SET);
/** Merges the siblings of a key that `CounterWriter`s write. Throws a `TypeError` for other values. */
export const resolveCounter: Resolver = resolverOf(COUNTER);

/** A set of texts under one key. Keep the writer: each one that adds stays in the stored value. */
export class SetWriter {
  private readonly writer: Writer<SetState>;

  constructor(client: Store, key: string) {
    this.writer = new Writer(OBSERVED_REMOVE_SET, client, key);
  }

  /** The elements, sorted. */
  read(options: WriterOptions = {}): Promise<ReadResult<string[]>> {
    return this.writer.read(elementsOf, options);
  }

  add(element: string, options: WriterOptions = {}): Promise<PutResult & RangeLost> {
    return this.writer.change((state, id) => withElement(state, id, textOf(element)), options);
  }

  /** Undoes the additions that this writer has seen. A concurrent addition stays. */
  remove(element: string, options: WriterOptions = {}): Promise<PutResult & RangeLost> {
    return this.writer.change((state) => withoutElement(state, textOf(element)), options);
  }

  /** Sends the state again, after an indeterminate change. It is indeterminate until it is ok. */
  retry(options: WriterOptions = {}): Promise<PutResult & RangeLost> {
    return this.writer.retry(options);
  }
}

/** A counter under one key. Keep the writer: each one that adds stays in the stored value. */
export class CounterWriter {
  private readonly writer: Writer<CounterState>;

  constructor(client: Store, key: string) {
    this.writer = new Writer(COUNTER, client, key);
  }

  read(options: WriterOptions = {}): Promise<ReadResult<number>> {
    return this.writer.read(totalOf, options);
  }

  /** Adds an integer, which may be negative. If that is indeterminate, call `retry`, not `add`. */
  add(amount: number, options: WriterOptions = {}): Promise<PutResult & RangeLost> {
    return this.writer.change((state, id) => withAmount(state, id, amount), options);
  }

  /** Sends the state again, after an indeterminate change. It is indeterminate until it is ok. */
  retry(options: WriterOptions = {}): Promise<PutResult & RangeLost> {
    return this.writer.retry(options);
  }
}

class Writer<State> {
  private readonly id: string;
  private state: State;
  private lastCall: Promise<unknown> = Promise.resolve();

  constructor(
    private readonly kind: Mergeable<State>,
    private readonly client: Store,
    private readonly key: string,
  ) {
    this.id = ((client as { [TIMING]?: Timing })[TIMING]?.host ?? realHost()).newWriterId();
    this.state = kind.empty;
  }

  read<T>(valueOf: (state: State) => T, options: WriterOptions): Promise<ReadResult<T>> {
    return this.inTurn(async () => {
      const read = this.absorb(await this.get(options));
      return read.outcome === "ok" ? { outcome: "ok", value: valueOf(this.state) } : read;
    });
  }

  change(
    apply: (state: State, id: string) => State,
    options: WriterOptions,
  ): Promise<PutResult & RangeLost> {
    return this.inTurn(async () => {
      for (let attempt = 1;; attempt++) {
        const read = this.absorb(baseOfChange(await this.get(options)));
        if (read.outcome !== "ok") return read;
        const changed = apply(this.state, this.id);
        const put = await this.client.put(this.key, encode(this.kind, changed), {
          ...options,
          context: read.context,
          contentType: JSON_TYPE,
          isIdempotent: true,
        });
        // A failed change has no effect, so it must not travel with a later one.
        if (put.outcome !== "failed") this.state = changed;
        const isFull = put.outcome === "failed" && put.error.code === "too-many-siblings";
        if (!isFull || attempt === ATTEMPTS_MAX) return markedLike(read, put);
      }
    });
  }

  async retry(options: WriterOptions): Promise<PutResult & RangeLost> {
    const put = await this.change((state) => state, options);
    // The change may still appear, and "failed" would invite the caller to make it again.
    return put.outcome === "failed" ? { ...put, outcome: "indeterminate" } : put;
  }

  private get(options: WriterOptions): Promise<GetResult> {
    return this.client.get(this.key, { ...options, resolve: null });
  }

  /** Merges what the store has into the own state. */
  private absorb(read: GetResult & RangeLost): GetResult & RangeLost {
    if (read.outcome !== "ok") return read;
    try {
      const stored = mergeSiblings(this.kind, read.found === false ? [] : read.siblings);
      this.state = this.kind.merge(this.state, stored);
      return read;
    } catch (error) {
      if (!(error instanceof StateError)) throw error;
      const message = `Cannot use '${this.key}', as ${error.message}`;
      return {
        outcome: "failed",
        error: { code: "invalid", message, status: null, tried: [read.node] },
      };
    }
  }

  /** Calls run one after another, as two that began from one state would take the same number. */
  private inTurn<T>(call: () => Promise<T>): Promise<T> {
    const result = this.lastCall.then(call);
    this.lastCall = result.catch(() => {});
    return result;
  }
}

function resolverOf<State>(kind: Mergeable<State>): Resolver {
  return (siblings) => ({
    value: encode(kind, mergeSiblings(kind, siblings)),
    contentType: JSON_TYPE,
  });
}

/** Anything else, once stored, would make the key unreadable for all writers. */
function textOf(element: unknown): string {
  if (typeof element === "string") return element;
  throw new TypeError(`element must be a string: its type is ${typeof element}`);
}
