/**
 * Stores the ended operations of a mixed workload in a third of the memory, for runs that keep
 * millions of them. Most fields are the same in many operations, so those operations share one
 * object for them.
 *
 * A compact operation reads like any other, but spreading it or sending it to a worker would lose
 * fields.
 */
import type { Operation } from "./history.ts";
import type { PutValues } from "./put_values.ts";

const NONE: readonly number[] = [];

interface Shared extends Operation {
  readonly values: PutValues;
}

/** Returns a function that makes ended operations compact, for `History.compact`. */
export function compactor(values: PutValues): (ended: Operation) => Operation {
  const byNodes = new Map<string, Shared[]>();
  return (ended) => {
    const { acks, hints, foreign } = ended;
    if (foreign.length > 0) return ended;
    const nodes = hints.length === 0 ? acks.join() : JSON.stringify([acks, hints]);
    let known = byNodes.get(nodes);
    if (known === undefined) {
      known = [];
      byNodes.set(nodes, known);
    }
    let shared = known.find((each) => areAlike(each, ended));
    if (shared === undefined) {
      shared = { ...ended, value: null, values };
      known.push(shared);
    }
    return new CompactOperation(ended, shared);
  };
}

/**
 * True if two operations agree in the fields that {@link CompactOperation} shares, other than the
 * lists of nodes.
 */
function areAlike(a: Operation, b: Operation): boolean {
  return a.act === b.act && a.kind === b.kind && a.coordinator === b.coordinator &&
    a.outcome === b.outcome && a.reason === b.reason && a.blind === b.blind &&
    a.healing === b.healing && areSameOptions(a.options, b.options);
}

function areSameOptions(a: Operation["options"], b: Operation["options"]): boolean {
  return a.r === b.r && a.w === b.w && a.pr === b.pr && a.pw === b.pw && a.sloppy === b.sloppy &&
    a.timeoutMs === b.timeoutMs;
}

class CompactOperation implements Operation {
  readonly id: number;
  readonly client: number;
  readonly key: string;
  readonly node: string;
  readonly startedAt: number;
  readonly endedAt: number;
  readonly begunByEnd: number;
  readonly contextFrom: number;
  readonly repeats: number;
  /**
   * The ids that a get returned, or the parents of a write. A single id is stored without an array.
   */
  private readonly writes: number | readonly number[];

  constructor(ended: Operation, private readonly shared: Shared) {
    this.id = ended.id;
    this.client = ended.client;
    this.key = ended.key;
    this.node = ended.node;
    this.startedAt = ended.startedAt;
    this.endedAt = ended.endedAt;
    this.begunByEnd = ended.begunByEnd;
    this.contextFrom = ended.contextFrom;
    this.repeats = ended.repeats;
    const writes = ended.kind === "get" ? ended.returned : ended.parents;
    this.writes = writes.length > 1 ? writes : writes[0] ?? NONE;
  }

  get returned(): readonly number[] {
    return this.kind === "get" ? listOf(this.writes) : NONE;
  }

  get parents(): readonly number[] {
    return this.kind === "get" ? NONE : listOf(this.writes);
  }

  get value(): string | null {
    return this.kind === "put" ? this.shared.values.paddedValueOf(this.id) : null;
  }

  get act(): Operation["act"] {
    return this.shared.act;
  }

  get kind(): Operation["kind"] {
    return this.shared.kind;
  }

  get options(): Operation["options"] {
    return this.shared.options;
  }

  get blind(): Operation["blind"] {
    return this.shared.blind;
  }

  get healing(): Operation["healing"] {
    return this.shared.healing;
  }

  get outcome(): Operation["outcome"] {
    return this.shared.outcome;
  }

  get reason(): Operation["reason"] {
    return this.shared.reason;
  }

  get coordinator(): Operation["coordinator"] {
    return this.shared.coordinator;
  }

  get acks(): Operation["acks"] {
    return this.shared.acks;
  }

  get hints(): Operation["hints"] {
    return this.shared.hints;
  }

  get foreign(): Operation["foreign"] {
    return this.shared.foreign;
  }
}

function listOf(ids: number | readonly number[]): readonly number[] {
  return typeof ids === "number" ? [ids] : ids;
}
