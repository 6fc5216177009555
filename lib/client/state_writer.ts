/**
 * Keeps a mergeable state, such as a set or a counter, under one key. For each change, the writer
 * reads the key, merges the siblings with its own last state, applies the change, and puts the
 * result in place of those siblings.
 *
 * The writer keeps its own state because a read may miss the writer's last write. The next change
 * would then reuse that write's number. For the same reason, a writer takes a new id whenever it
 * drops its state.
 *
 * This also makes changes safe in a lost range: the writer continues from its own state, and a
 * state that a returning disk brings back merges like any other sibling. `read` fails in a lost
 * range, as a get does.
 */
import { VALUE_BYTES_MAX } from "../dynamo/types/config.ts";
import type { GetOptions, PutOptions } from "./client.ts";
import { Deadline, LEFT_MS, TIMING, type Timing } from "./deadline.ts";
import { realHost } from "./host.ts";
import {
  bytesOf,
  decode,
  encode,
  encodeInParts,
  type Mergeable,
  mergeSiblings,
  StateError,
} from "./mergeable.ts";
import {
  baseOfChange,
  type ContextToken,
  failure,
  type GetResult,
  type PutResult,
  type RangeLost,
  refused,
  type RequestError,
  withRangeLostOf,
} from "./results.ts";
import { JSON_TYPE } from "./values.ts";

export type WriterOptions = Omit<GetOptions, "resolve"> & Pick<PutOptions, "w" | "pw">;
export type ReadResult<T> = { readonly outcome: "ok"; readonly value: T } | FailedRead;
type FailedRead = { readonly outcome: "failed"; readonly error: RequestError };
export type ChangeResult = PutResult & RangeLost & {
  /** A message for people, present if the stored state is close to the size limit of a value. */
  readonly warning?: string;
};

/** The methods of a `DynamoClient` that a writer uses. */
export interface Store {
  get(key: string, options?: GetOptions): Promise<GetResult>;
  put(key: string, value: string, options?: PutOptions): Promise<PutResult>;
}

type Apply<State> = (state: State, id: string) => State;
/** Returns the options for a call's next get or put, including the time that the call has left. */
type NextOptions = () => WriterOptions;

/** The most attempts at a change that fails because other writers have added too many siblings. */
const ATTEMPTS_MAX = 10;
const WARNING_BYTES = VALUE_BYTES_MAX * 3 / 4;

export class StateWriter<State> {
  private readonly timing: Timing;
  private id: string;
  private state: State;
  /** True if part of this writer's state has been in the store, so a delete can have removed it. */
  private wasStored = false;
  /** The context of the last delete that this writer has read, or null if it has read none. */
  private lastDelete: ContextToken | null = null;
  /**
   * The fate of the indeterminate changes since the last acknowledged put: there are none, they are
   * kept in the writer's state, or they were dropped because the key was deleted.
   */
  private indeterminateChanges: "none" | "kept" | "dropped" = "none";
  private lastCall: Promise<unknown> = Promise.resolve();
  private okCalls = 0;

  constructor(
    private readonly kind: Mergeable<State>,
    private readonly client: Store,
    private readonly key: string,
  ) {
    this.timing = (client as { [TIMING]?: Timing })[TIMING] ??
      { host: realHost(), timeoutMs: Infinity };
    this.id = this.timing.host.newWriterId();
    this.state = kind.empty;
  }

  read<T>(valueOf: (state: State) => T, options: WriterOptions): Promise<ReadResult<T>> {
    return this.inTurn<ReadResult<T>>(options, async (next) => {
      const read = this.absorb(await this.get(next));
      return read.outcome === "ok" ? { outcome: "ok", value: valueOf(this.state) } : read;
    });
  }

  /**
   * Applies a change that may enlarge the state. Fails if the result does not fit into one value.
   */
  grow(apply: Apply<State>, options: WriterOptions): Promise<ChangeResult> {
    return this.inTurn(options, (next) => this.change(apply, false, next));
  }

  /** Applies a change that adds nothing. An oversized state is then stored as several siblings. */
  shrink(apply: Apply<State>, options: WriterOptions): Promise<ChangeResult> {
    return this.inTurn(options, (next) => this.change(apply, true, next));
  }

  async retry(options: WriterOptions): Promise<ChangeResult> {
    const put = await this.shrink((state) => state, options);
    if (put.outcome !== "ok" || this.indeterminateChanges !== "dropped") {
      return asIndeterminate(put);
    }
    this.indeterminateChanges = "none";
    const message = `'${this.key}' was found deleted, so the change was dropped and not sent again`;
    return asIndeterminate(failure(refused("deleted", message, false), [put.node]));
  }

  private async change(
    apply: Apply<State>,
    maySplit: boolean,
    next: NextOptions,
    attempt = 1,
  ): Promise<ChangeResult> {
    const found = await this.get(next);
    const read = this.absorb(baseOfChange(found));
    if (read.outcome !== "ok") return read;
    if ((found as { mode?: string }).mode === "lww") {
      const why = "the cluster's mode is lww, which loses concurrent changes. Use the mode dvv";
      return failure(refused("invalid", `Cannot change '${this.key}': ${why}`, true), [read.node]);
    }
    const changed = apply(this.state, this.id);
    const whole = encode(this.kind, changed);
    const bytes = bytesOf(whole);
    const fits = bytes <= VALUE_BYTES_MAX;
    if (!fits && !maySplit) {
      const message = `No room for this change: ${this.fullness(changed, bytes)}`;
      // Use the same code and status that a node would answer with.
      const error = { code: "too-large", message, status: 413, tried: [read.node] };
      return { outcome: "failed", error };
    }
    const parts = fits ? [whole] : encodeInParts(this.kind, changed, VALUE_BYTES_MAX);
    const put = await this.put(parts, read.context, next);
    // A failed change must have no effect, so it is not kept for a later put to carry along.
    if (put.outcome !== "failed") this.state = changed;
    if (put.outcome !== "failed" && this.indeterminateChanges !== "dropped") {
      this.indeterminateChanges = put.outcome === "ok" ? "none" : "kept";
    }
    if (put.outcome === "ok") {
      this.wasStored = true;
      const warning = bytes > WARNING_BYTES ? { warning: this.fullness(changed, bytes) } : {};
      return withRangeLostOf(read, { ...put, ...warning });
    }
    if (put.error.code !== "too-many-siblings") return withRangeLostOf(read, put);
    if (!fits) {
      const message = `No room for another sibling: ${this.fullness(changed, bytes)}`;
      return { ...put, error: { ...put.error, message } };
    }
    if (attempt === ATTEMPTS_MAX) return withRangeLostOf(read, put);
    if (put.outcome === "failed") return await this.change(apply, maySplit, next, attempt + 1);
    return asIndeterminate(await this.change((state) => state, true, next, attempt + 1));
  }

  /**
   * Puts the parts of a state one after another. Only the last put carries the context that
   * replaces what was read, so the store holds the whole state at all times.
   */
  private async put(
    [part = "", ...rest]: string[],
    context: ContextToken | null,
    next: NextOptions,
  ): Promise<PutResult> {
    const put = await this.client.put(this.key, part, {
      ...next(),
      // A caller's `replace` would drop the siblings that this writer has not merged.
      replace: false,
      context: rest.length === 0 ? context : null,
      contentType: JSON_TYPE,
      isIdempotent: true,
    });
    if (put.outcome !== "ok" || rest.length === 0) return put;
    const later = await this.put(rest, context, next);
    const { kind, state } = this;
    const hasChange = encode(kind, kind.merge(state, decode(kind, part))) !== encode(kind, state);
    return hasChange ? asIndeterminate(later) : later;
  }

  private fullness(state: State, bytes: number): string {
    return `'${this.key}' needs ${bytes} of the ${VALUE_BYTES_MAX} bytes of a value, and keeps the ` +
      `ids of ${this.kind.writersOf(state).length} writers for ever. Copy what it holds to a new ` +
      "key, or remove elements of a set, several at once";
  }

  private get(next: NextOptions): Promise<GetResult> {
    return this.client.get(this.key, { ...next(), resolve: null });
  }

  /** Merges the result of a read into the writer's own state. Fails if a sibling is not a state. */
  private absorb(read: GetResult & RangeLost): GetResult & RangeLost {
    if (read.outcome !== "ok") return read;
    if (read.found === false) {
      if (read.context !== null) this.noteDelete(read.context);
      return read;
    }
    try {
      this.state = this.kind.merge(this.state, mergeSiblings(this.kind, read.siblings));
      this.wasStored = true;
      return read;
    } catch (error) {
      if (!(error instanceof StateError)) throw error;
      const message = `Cannot use '${this.key}', as ${error.message}`;
      return failure(refused("invalid", message, true), [read.node]);
    }
  }

  /**
   * Handles a read that found the key deleted. The writer drops its state, and takes a new id,
   * because the old id would reuse its numbers.
   *
   * In two cases the state is kept, as dropping it would lose changes. If the writer has seen this
   * delete before, the read is merely stale. If the state was never stored, it holds only changes
   * that wait for `retry`.
   */
  private noteDelete(context: ContextToken): void {
    if (this.wasStored && context !== this.lastDelete) {
      this.state = this.kind.empty;
      this.id = this.timing.host.newWriterId();
      this.wasStored = false;
      if (this.indeterminateChanges === "kept") this.indeterminateChanges = "dropped";
    }
    this.lastDelete = context;
  }

  /**
   * Runs calls one at a time. Two changes that began from the same state would get the same number.
   */
  private inTurn<T extends { readonly outcome: string }>(
    options: WriterOptions,
    call: (next: NextOptions) => Promise<T>,
  ): Promise<T | FailedRead> {
    const before = this.lastCall;
    const run = async (): Promise<T | FailedRead> => {
      const { okCalls } = this;
      const deadline = new Deadline(this.timing, options);
      const turn = await deadline.wait("the writer's earlier calls", before);
      // Restart the default timeout while earlier calls succeed, so a long queue does not fail.
      if (options.timeoutMs === undefined && this.okCalls > okCalls) return await run();
      if ("error" in turn) return failure(turn, []);
      const result = await call(() => ({ ...options, [LEFT_MS]: deadline.leftMs }));
      if (result.outcome === "ok") this.okCalls++;
      return result;
    };
    const result = run();
    this.lastCall = result.then(() => before, () => before);
    return result;
  }
}

/**
 * Turns "failed" into "indeterminate", for a change whose earlier put may still take effect.
 * "failed" would invite the caller to make the change a second time.
 */
function asIndeterminate(put: ChangeResult): ChangeResult {
  return put.outcome === "failed" ? { ...put, outcome: "indeterminate" } : put;
}
