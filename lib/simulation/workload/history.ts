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
  /** Counted from 1 in the order of starts, so a cause has a smaller id than its effect. */
  readonly id: number;
  readonly client: number;
  readonly act: ScriptedOperation["act"];
  readonly kind: "get" | "put" | "delete" | "list";
  /** Of a list: the prefix. */
  readonly key: string;
  /** Of a list: what it asks for, and its answer if it ended ok. */
  readonly page?: ScriptedOperation["page"];
  readonly listed?: ListReply | undefined;
  /** The node that was asked. */
  readonly node: string;
  readonly options: Required<
    Pick<RequestOptions, "r" | "w" | "pr" | "pw" | "sloppy" | "timeoutMs">
  >;
  /** Virtual µs. */
  readonly startedAt: number;
  /** Infinity while pending. */
  readonly endedAt: number;
  /** How many operations had begun when this one ended; Infinity while pending. See {@link precedes}. */
  readonly begunByEnd: number;
  readonly outcome: OperationOutcome;
  /** For puts: the written value, base64. It differs for every put. */
  readonly value: string | null;
  /** The item that the script gives it, for display. Both halves of an update have it. */
  readonly item?: string | undefined;
  /** Likewise for display: the item that an update removes, and the rule by which a get merges. */
  readonly removes?: string | undefined;
  readonly merge?: CartRule | undefined;
  /** For writes: the writes that the sent context covers; see `causality.ts`. */
  readonly parents: readonly number[];
  /** The operation that returned that context; 0 if no context was sent. */
  readonly contextFrom: number;
  /** A delete without a context; only its coordinator knows what it covers. */
  readonly blind: boolean;
  /** The failed operation that this one sends again, to another node; 0 for a first attempt. */
  readonly repeats: number;
  /** A read of the healing phase, not of a client. */
  readonly healing: boolean;
  /** For reads that ended ok: the writes that were returned. */
  readonly returned: readonly number[];
  /** For reads: returned values that no write of this run wrote. */
  readonly foreign: readonly string[];
  readonly coordinator: string | null;
  /** Nodes that acknowledged a write, or answered a read. */
  readonly acks: readonly string[];
  readonly hints: readonly { readonly holder: string; readonly for: string }[];
  /** The error code, or why there was no answer. */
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
    /** What a script gives a put to write, with one character for each byte. */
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
 * Whether `earlier` had ended when `later` began. Their times cannot tell: a client without a pause
 * sends its get in the very microsecond in which its put was acknowledged. But all clients of a run
 * write to one history, on real processes too, so the order of their events is known.
 */
export function precedes(
  earlier: Pick<Operation, "begunByEnd">,
  later: Pick<Operation, "id">,
): boolean {
  return earlier.begunByEnd < later.id;
}

/** A page of keys, seen as a get of one key in its span: the nodes of that key's slice have answered it. */
export function asGetOf(list: Operation, key: string): Operation {
  const slice = list.listed?.slices.findLast(({ start }) => start <= positionOf(key));
  return { ...list, kind: "get", key, acks: slice?.answerers ?? NONE };
}

/** Is told of every operation as it begins and ends. */
export interface HistoryListener {
  began(operation: Operation): void;
  ended(operation: Operation, history: History): void;
}

export class History {
  /** A clone has none. */
  listener: HistoryListener | null = null;
  /** Indexed by id - 1. Operations are replaced, never modified, so clones can share them. */
  readonly operations: Operation[] = [];
  /** When the warm-up ends, µs. Infinite during a preload, when that is not known yet. */
  measuredFrom = 0;
  /** The number of operations that began since then and repeat no other. */
  measured = 0;
  /** The number of operations of the preload, which come first. */
  preloaded = 0;
  /** If it is set, it gives what is kept of an operation that has ended: see `compact_operation.ts`. */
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

  /** The operation and the earlier attempts that it repeats, the first one last. */
  attemptsOf(operation: Operation): Operation[] {
    const earlier = operation.repeats === 0 ? [] : this.attemptsOf(this.get(operation.repeats));
    return [operation, ...earlier];
  }

  /** The attempt with which the client began the operation. */
  firstAttemptOf(operation: Operation): Operation {
    return operation.repeats === 0 ? operation : this.firstAttemptOf(this.get(operation.repeats));
  }

  /** The operation as its client saw it: from the start of its first attempt to the end of this one. */
  sinceFirstAttempt(last: Operation): Operation {
    if (last.repeats === 0) return last;
    const { startedAt } = this.firstAttemptOf(last);
    return { ...operationOf(last.id, last, last.value, last, last.begunByEnd), startedAt };
  }

  /** The put that wrote the value; undefined if no put of this run did. */
  writerOf(value: string): number | undefined {
    return this.values.writerOf(value);
  }
}

const NONE: readonly never[] = [];
const PENDING: OperationEnd = { endedAt: Infinity, outcome: "pending" };

/** Each field is named: spreading one object into another takes ten times as long. */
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

/** The bytes that a script gave the put, with one character for each; null if it gave none. */
export function givenBytes({ id, value }: Operation): string | null {
  const [stored, tag] = [atob(value ?? ""), `w${id} `];
  return stored.startsWith(tag) ? stored.slice(tag.length) : null;
}
