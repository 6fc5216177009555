/**
 * The history of a run: every operation of the clients with its outcome.
 *
 * *ok*: the store acknowledged it. *failed*: it certainly had no effect (a read, or a write that was
 * refused before any replica stored it). *indeterminate*: any other outcome; the write may have
 * happened, and may surface later.
 *
 * The history also has the causality that the checkers use: the `parents` of a write are the writes
 * that the client had read with its context. The clocks of the store are never used for that.
 */
import type { RequestOptions } from "../../dynamo/types/client_messages.ts";
import { PutValues } from "./put_values.ts";
import type { CartRule, ScriptedOperation } from "./workload_plan.ts";
import { copyFields } from "../../copy_fields.ts";
import type { ListReply } from "../../dynamo/types/listing.ts";
import { positionOf } from "../../dynamo/ring/position.ts";

export type OperationOutcome = "pending" | "ok" | "failed" | "indeterminate";

export interface Operation {
  /**
   * The operation's number, counted from 1 in the order of starts. A cause therefore has a smaller
   * id than its effect.
   */
  readonly id: number;
  readonly client: number;
  readonly act: ScriptedOperation["act"];
  readonly kind: "get" | "put" | "delete" | "list";
  /** The key of the operation. For a listing, the prefix of the keys. */
  readonly key: string;
  /** For a listing, the page that it asks for. `listed` is its answer if it succeeded. */
  readonly page?: ScriptedOperation["page"];
  readonly listed?: ListReply | undefined;
  /** The node to which the client sent the request. */
  readonly node: string;
  readonly options: Required<
    Pick<RequestOptions, "r" | "w" | "pr" | "pw" | "sloppy" | "timeoutMs">
  >;
  /** The time at which the client sent the request, in virtual µs. */
  readonly startedAt: number;
  /** The time at which the operation ended, in virtual µs; infinite while it is pending. */
  readonly endedAt: number;
  /**
   * The number of operations that had begun when this one ended; infinite while it is pending. See
   * {@link precedes}.
   */
  readonly begunByEnd: number;
  readonly outcome: OperationOutcome;
  /**
   * The value that a put writes, in base64, which is different for every put. Null for other
   * operations.
   */
  readonly value: string | null;
  /**
   * The cart item that the script gives this operation, for display only. Both the get and the put
   * of an update have it.
   */
  readonly item?: string | undefined;
  /**
   * The cart item that an update removes, for display only. `merge` is the rule by which a get's
   * siblings are shown merged.
   */
  readonly removes?: string | undefined;
  readonly merge?: CartRule | undefined;
  /**
   * For a write, the ids of the writes from which its context came. It supersedes those, and all
   * that they superseded: see `causality.ts`.
   */
  readonly parents: readonly number[];
  /**
   * The id of the operation that returned the context which this one sends; 0 if it sends no
   * context.
   */
  readonly contextFrom: number;
  /** True for a delete without a context. Only its coordinator knows which versions it covers. */
  readonly blind: boolean;
  /**
   * The id of the failed operation that this one sends again to another node; 0 for a first
   * attempt.
   */
  readonly repeats: number;
  /** True for a read that the healing phase sends, rather than a client. */
  readonly healing: boolean;
  /** For a successful read, the ids of the puts whose values it returned. */
  readonly returned: readonly number[];
  /** For a read, the returned values that no put of this run wrote. */
  readonly foreign: readonly string[];
  readonly coordinator: string | null;
  /** The nodes that acknowledged the write, or answered the read. */
  readonly acks: readonly string[];
  readonly hints: readonly { readonly holder: string; readonly for: string }[];
  /**
   * If the operation did not succeed, its error code or the reason why no answer came. Otherwise
   * null.
   */
  readonly reason: string | null;
}

export type OperationStart =
  & Pick<
    Operation,
    | "client"
    | "act"
    | "kind"
    | "key"
    | "page"
    | "node"
    | "options"
    | "startedAt"
    | "item"
    | "removes"
    | "merge"
    | "parents"
    | "contextFrom"
    | "blind"
    | "healing"
  >
  & {
    /** The value that a script gives the put, with one character for each byte. */
    readonly bytes?: string | undefined;
    readonly repeats?: number | undefined;
  };

export type OperationEnd =
  & Pick<Operation, "endedAt" | "outcome">
  & Partial<
    Pick<Operation, "returned" | "listed" | "foreign" | "coordinator" | "acks" | "hints" | "reason">
  >;

export function isWrite({ kind }: Pick<Operation, "kind">): boolean {
  return kind === "put" || kind === "delete";
}

/**
 * True if `earlier` had ended when `later` began. Their times cannot tell: a client without a pause
 * sends its get in the very microsecond in which its put was acknowledged. But all clients of a run
 * write to one history, on real processes too, so the order of their events is known.
 */
export function precedes(
  earlier: Pick<Operation, "begunByEnd">,
  later: Pick<Operation, "id">,
): boolean {
  return earlier.begunByEnd < later.id;
}

/**
 * Returns a listing as if it were a get of one key in its span, answered by the nodes that answered
 * for that key's slice.
 */
export function asGetOf(list: Operation, key: string): Operation {
  const slice = list.listed?.slices.findLast(({ start }) => start <= positionOf(key));
  return { ...list, kind: "get", key, acks: slice?.answerers ?? NONE };
}

/** Is notified of every operation of a history as it begins and as it ends. */
export interface HistoryListener {
  began(operation: Operation): void;
  ended(operation: Operation, history: History): void;
}

export class History {
  /** The listener to notify of each operation, if any. A clone of the history has none. */
  listener: HistoryListener | null = null;
  /**
   * All operations, indexed by id - 1. An operation is replaced, never modified, so clones of the
   * history can share them.
   */
  readonly operations: Operation[] = [];
  /**
   * The time at which the warm-up ends and measuring begins, in µs. It is infinite during a
   * preload, when that time is not known yet.
   */
  measuredFrom = 0;
  /**
   * The number of operations that began at or after `measuredFrom`, not counting repeated attempts.
   */
  measured = 0;
  /** The number of operations of the preload, which come first. */
  preloaded = 0;
  /**
   * If set, converts each ended operation to the smaller form in which it is kept: see
   * `compact_operation.ts`.
   */
  compact: ((ended: Operation) => Operation) | null = null;
  readonly values: PutValues;

  constructor(valueBytes: number) {
    this.values = new PutValues(valueBytes);
  }

  clone(): History {
    return copyFields<History>(this, new History(0), ["listener"]);
  }

  get size(): number {
    return this.operations.length;
  }

  get isPreloading(): boolean {
    return this.measuredFrom === Infinity;
  }

  get(id: number): Operation {
    const operation = this.operations[id - 1];
    if (operation === undefined) throw new Error(`Cannot find operation ${id}`);
    return operation;
  }

  begin(start: OperationStart): Operation {
    const id = this.operations.length + 1;
    const value = start.kind === "put" ? this.values.add(id, start.bytes) : null;
    const operation = operationOf(id, start, value, PENDING, Infinity);
    this.operations.push(operation);
    if (operation.repeats === 0 && !start.healing && start.startedAt >= this.measuredFrom) {
      this.measured++;
    }
    if (this.isPreloading && !start.healing) this.preloaded++;
    this.listener?.began(operation);
    return operation;
  }

  end(id: number, end: OperationEnd): Operation {
    const operation = this.get(id);
    if (operation.outcome !== "pending") throw new Error(`Operation ${id} ends twice`);
    const ended = operationOf(id, operation, operation.value, end, this.size);
    this.operations[id - 1] = this.compact?.(ended) ?? ended;
    this.listener?.ended(ended, this);
    return ended;
  }

  /**
   * Returns the operation and the earlier attempts that it repeats, from the latest to the first.
   */
  attemptsOf(operation: Operation): Operation[] {
    const earlier = operation.repeats === 0 ? [] : this.attemptsOf(this.get(operation.repeats));
    return [operation, ...earlier];
  }

  /** Returns the first attempt of an operation that may have failed over. */
  firstAttemptOf(operation: Operation): Operation {
    return operation.repeats === 0 ? operation : this.firstAttemptOf(this.get(operation.repeats));
  }

  /**
   * Returns the operation as its client saw it: lasting from the start of its first attempt to the
   * end of the attempt `last`.
   */
  sinceFirstAttempt(last: Operation): Operation {
    if (last.repeats === 0) return last;
    const { startedAt } = this.firstAttemptOf(last);
    return { ...operationOf(last.id, last, last.value, last, last.begunByEnd), startedAt };
  }

  /** Returns the id of the put that wrote the value, or undefined if no put of this run did. */
  writerOf(value: string): number | undefined {
    return this.values.writerOf(value);
  }
}

const NONE: readonly never[] = [];
const PENDING: OperationEnd = { endedAt: Infinity, outcome: "pending" };

/**
 * Builds an operation. Each field is copied by name, because spreading one object into another
 * takes ten times as long.
 */
function operationOf(
  id: number,
  start: OperationStart,
  value: string | null,
  end: OperationEnd,
  begunByEnd: number,
): Operation {
  return {
    id,
    client: start.client,
    act: start.act,
    kind: start.kind,
    key: start.key,
    page: start.page,
    node: start.node,
    options: start.options,
    startedAt: start.startedAt,
    item: start.item,
    removes: start.removes,
    merge: start.merge,
    parents: start.parents,
    contextFrom: start.contextFrom,
    blind: start.blind,
    repeats: start.repeats ?? 0,
    healing: start.healing,
    value,
    endedAt: end.endedAt,
    begunByEnd,
    outcome: end.outcome,
    returned: end.returned ?? NONE,
    listed: end.listed,
    foreign: end.foreign ?? NONE,
    coordinator: end.coordinator ?? null,
    acks: end.acks ?? NONE,
    hints: end.hints ?? NONE,
    reason: end.reason ?? null,
  };
}

/**
 * Returns the value that a script gave the put, with one character for each byte; null if the
 * script gave none.
 */
export function givenBytes({ id, value }: Operation): string | null {
  const stored = atob(value ?? "");
  const tag = `w${id} `;
  return stored.startsWith(tag) ? stored.slice(tag.length) : null;
}
