/**
 * Keeps a mergeable state under a key. A writer reads the key, merges the siblings with its own last
 * state, changes the result and puts it in their place.
 *
 * The own state matters because a read may miss the writer's last write, which the next change
 * would then number again. For the same reason an id lives no longer than the state.
 *
 * Both also make a change safe in a lost range: the writer goes on from its own state, and a state
 * that a disk brings back merges like any other sibling. A read there fails, as a get does.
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
  markedLike,
  type PutResult,
  type RangeLost,
  refused,
  type RequestError,
} from "./results.ts";
import { JSON_TYPE } from "./values.ts";

export type WriterOptions = Omit<GetOptions, "resolve"> & Pick<PutOptions, "w" | "pw">;
export type ReadResult<T> = { readonly outcome: "ok"; readonly value: T } | FailedRead;
type FailedRead = { readonly outcome: "failed"; readonly error: RequestError };
export type ChangeResult = PutResult & RangeLost & {
  /** For a person: the key is nearly full. */
  readonly warning?: string;
};

/** What a writer needs of a `DynamoClient`. */
export interface Store {
  get(key: string, options?: GetOptions): Promise<GetResult>;
  put(key: string, value: string, options?: PutOptions): Promise<PutResult>;
}

type Apply<State> = (state: State, id: string) => State;
/** The options of a call's next request, with the time that is left. */
type NextOptions = () => WriterOptions;

/** How often a change is tried while other writers fill the key between its get and its put. */
const ATTEMPTS_MAX = 10;
const WARNING_BYTES = VALUE_BYTES_MAX * 3 / 4;

export class StateWriter<State> {
  private readonly timing: Timing;
  private id: string;
  private state: State;
  /** The store has had some of the state, so a delete can have removed it. */
  private wasStored = false;
  /** The context of the last delete that the writer has seen. */
  private lastDelete: ContextToken | null = null;
  /** What has become of the changes that were indeterminate since the last acknowledged put. */
  private unsureChanges: "none" | "kept" | "dropped" = "none";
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

  /** A change that fails if its result does not fit into one value. */
  grow(apply: Apply<State>, options: WriterOptions): Promise<ChangeResult> {
    return this.inTurn(options, (next) => this.change(apply, false, next));
  }

  /** A change that adds nothing, and so is also made to a state that is too large. */
  shrink(apply: Apply<State>, options: WriterOptions): Promise<ChangeResult> {
    return this.inTurn(options, (next) => this.change(apply, true, next));
  }

  async retry(options: WriterOptions): Promise<ChangeResult> {
    const put = await this.shrink((state) => state, options);
    if (put.outcome !== "ok" || this.unsureChanges !== "dropped") return unsure(put);
    this.unsureChanges = "none";
    const message = `'${this.key}' was found deleted, so the change was dropped and not sent again`;
    return unsure(failure(refused("deleted", message, false), [put.node]));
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
      // As the node would answer.
      const error = { code: "too-large", message, status: 413, tried: [read.node] };
      return { outcome: "failed", error };
    }
    const parts = fits ? [whole] : encodeInParts(this.kind, changed, VALUE_BYTES_MAX);
    const put = await this.put(parts, read.context, next);
    // A failed change has no effect, so it must not travel with a later one.
    if (put.outcome !== "failed") this.state = changed;
    if (put.outcome !== "failed" && this.unsureChanges !== "dropped") {
      this.unsureChanges = put.outcome === "ok" ? "none" : "kept";
    }
    if (put.outcome === "ok") {
      this.wasStored = true;
      const warning = bytes > WARNING_BYTES ? { warning: this.fullness(changed, bytes) } : {};
      return markedLike(read, { ...put, ...warning });
    }
    if (put.error.code !== "too-many-siblings") return markedLike(read, put);
    if (!fits) {
      const message = `No room for another sibling: ${this.fullness(changed, bytes)}`;
      return { ...put, error: { ...put.error, message } };
    }
    if (attempt === ATTEMPTS_MAX) return markedLike(read, put);
    if (put.outcome === "failed") return await this.change(apply, maySplit, next, attempt + 1);
    return unsure(await this.change((state) => state, true, next, attempt + 1));
  }

  /** Only the last part replaces what was read, so that the store has the whole state at all times. */
  private async put(
    [part = "", ...rest]: string[],
    context: ContextToken | null,
    next: NextOptions,
  ): Promise<PutResult> {
    const put = await this.client.put(this.key, part, {
      ...next(),
      context: rest.length === 0 ? context : null,
      contentType: JSON_TYPE,
      isIdempotent: true,
    });
    if (put.outcome !== "ok" || rest.length === 0) return put;
    const later = await this.put(rest, context, next);
    const { kind, state } = this;
    const hasChange = encode(kind, kind.merge(state, decode(kind, part))) !== encode(kind, state);
    return hasChange ? unsure(later) : later;
  }

  private fullness(state: State, bytes: number): string {
    return `'${this.key}' needs ${bytes} of the ${VALUE_BYTES_MAX} bytes of a value, and keeps the ` +
      `ids of ${this.kind.writersOf(state).length} writers for ever. Copy what it holds to a new ` +
      "key, or remove elements of a set, several at once";
  }

  private get(next: NextOptions): Promise<GetResult> {
    return this.client.get(this.key, { ...next(), resolve: null });
  }

  /** Merges what the store has into the own state. */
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
   * Starts anew, with a new id: the old one would number its changes again. But a delete that the
   * writer has seen already is a stale read, and a state that was never stored holds only changes that
   * wait for `retry`. Dropping the state then would lose them.
   */
  private noteDelete(context: ContextToken): void {
    if (this.wasStored && context !== this.lastDelete) {
      this.state = this.kind.empty;
      this.id = this.timing.host.newWriterId();
      this.wasStored = false;
      if (this.unsureChanges === "kept") this.unsureChanges = "dropped";
    }
    this.lastDelete = context;
  }

  /** Calls run one after another, as two that began from one state would take the same number. */
  private inTurn<T extends { readonly outcome: string }>(
    options: WriterOptions,
    call: (next: NextOptions) => Promise<T>,
  ): Promise<T | FailedRead> {
    const before = this.lastCall;
    const run = async (): Promise<T | FailedRead> => {
      const { okCalls } = this;
      const deadline = new Deadline(this.timing, options);
      const turn = await deadline.wait("the writer's earlier calls", before);
      // The client's limit starts again while the queue moves, so that a long queue is no failure.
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

/** An earlier put may still appear, and "failed" would invite the caller to make the change again. */
function unsure(put: ChangeResult): ChangeResult {
  return put.outcome === "failed" ? { ...put, outcome: "indeterminate" } : put;
}
