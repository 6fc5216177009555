/**
 * A fingerprint of plain state, equal for two states that will behave in the same way.
 *
 * Two ways to one state rarely give the same numbers. So times count from the present moment, ids
 * are replaced by the order in which they appear, and statistics and caches are left out. Times and
 * ids are told from other numbers by their size: clocks start at `CLOCK_START_US`, ids at
 * `CALL_IDS_FROM`. Nothing here knows what the state means.
 */
import { FailureDetector } from "../../dynamo/gossip/failure_detector.ts";
import { Membership } from "../../dynamo/membership/membership.ts";
import { MembershipActs } from "../../dynamo/membership/membership_acts.ts";
import { NodeContext } from "../../dynamo/node_context.ts";
import { Outbox } from "../../dynamo/outbox.ts";
import { DiskLatency } from "../../dynamo/records/disk_latency.ts";
import { MerkleTree } from "../../dynamo/repair/merkle.ts";
import { Replica } from "../../dynamo/replica.ts";
import { Ring } from "../../dynamo/ring/ring.ts";
import { EventQueue } from "../../dynamo/util/event_queue.ts";
import { IdTable } from "../../dynamo/util/id_table.ts";
import { CALL_IDS_FROM, CountedRandom } from "../world/dice.ts";
import { CLOCK_START_US } from "../world/machine.ts";

/**
 * The fingerprint of a part of the state. Its times and ids are kept outside the hash, because
 * their meaning changes even while this part does not.
 */
export interface StatePrint {
  readonly hash: number;
  /** All times in this part of the state, in the order in which they appear. */
  readonly times: readonly number[];
  /** Maps each id in this part of the state to its rank by first appearance. */
  readonly ids: ReadonlyMap<number, number>;
}

type Class = abstract new (...args: never[]) => object;

/**
 * For each class, the fields that fingerprints leave out because they never change, or do not
 * affect what a node does.
 */
const LEFT_OUT: ReadonlyMap<unknown, ReadonlySet<string>> = new Map<Class, Set<string>>([
  [Replica, new Set(["initialConfig", "wake"])],
  [NodeContext, new Set(["config", "counters", "knobs"])],
  [Membership, new Set(["initialConfig"])],
  [MembershipActs, new Set(["tickDueAt"])],
  [Outbox, new Set(["now", "lastId"])],
]);

/**
 * The classes that fingerprints leave out entirely: statistics, and caches such as Merkle trees,
 * which follow from the records.
 */
const CLASSES_LEFT_OUT: ReadonlySet<unknown> = new Set<Class>([
  DiskLatency,
  FailureDetector,
  MerkleTree,
]);

const MARKS = { undefined: 1, null: 2, true: 3, false: 4, function: 5, array: 6, map: 7, set: 8 };
const TEXTS_KNOWN_MAX = 1_000_000;

/** Hashes a sequence of 32-bit words into 52 bits. */
export class Mixer {
  private a = 0x9747b28c | 0;
  private b = 0x1b873593 | 0;

  add(word: number): void {
    const a = Math.imul(this.a ^ word, 0x85ebca6b);
    this.a = a << 13 | a >>> 19;
    const b = Math.imul(this.b + word | 0, 0xc2b2ae35);
    this.b = b ^ b >>> 15;
  }

  /** Adds any number to the hash, including fractions and numbers beyond 32 bits. */
  addNumber(value: number): void {
    const low = value | 0;
    this.add(low);
    if (low === value) return;
    FLOAT[0] = value;
    this.add(WORDS[0] as number);
    this.add(WORDS[1] as number);
  }

  get hash(): number {
    const a = Math.imul(this.a ^ this.a >>> 16, 0x85ebca6b);
    const b = Math.imul(this.b ^ this.b >>> 13, 0xc2b2ae35);
    return ((a ^ b >>> 16) >>> 0) * 2 ** 20 + ((b ^ a >>> 15) >>> 12);
  }
}

const FLOAT = new Float64Array(1);
const WORDS = new Int32Array(FLOAT.buffer);

const texts = new Map<string, number>();

export function hashOfText(text: string): number {
  const known = texts.get(text);
  if (known !== undefined) return known;
  const mixer = new Mixer();
  for (let i = 0; i < text.length; i++) mixer.add(text.charCodeAt(i));
  const hash = mixer.hash | 0;
  if (texts.size >= TEXTS_KNOWN_MAX) texts.clear();
  texts.set(text, hash);
  return hash;
}

export function printOf(...parts: readonly unknown[]): StatePrint {
  const walk = new Walk();
  for (const part of parts) walk.add(part);
  walk.addLater();
  return { hash: walk.mixer.hash, times: walk.times, ids: walk.ids };
}

class Walk {
  readonly mixer = new Mixer();
  readonly times: number[] = [];
  readonly ids = new Map<number, number>();
  private readonly seen = new Map<object, number>();
  private readonly queues: EventQueue<unknown>[] = [];

  add(value: unknown): void {
    const { mixer } = this;
    switch (typeof value) {
      case "number":
        this.addNumber(value);
        break;
      case "string":
        mixer.add(hashOfText(value));
        break;
      case "object":
        if (value === null) mixer.add(MARKS.null);
        else this.addObject(value);
        break;
      case "boolean":
        mixer.add(value ? MARKS.true : MARKS.false);
        break;
      case "undefined":
        mixer.add(MARKS.undefined);
        break;
      default:
        mixer.add(MARKS.function);
    }
  }

  /**
   * Adds the queued deadlines, after all other state. A deadline is skipped if its id appears
   * nowhere else, because its conversation is over and it will do nothing.
   */
  addLater(): void {
    for (const queue of this.queues) {
      for (const { at, item } of queue.inOrder()) {
        if (this.isOver(item)) continue;
        this.addNumber(at);
        this.add(item);
      }
    }
  }

  private isOver(item: unknown): boolean {
    return typeof item === "object" && item !== null &&
      Object.values(item).some((id) =>
        typeof id === "number" && id >= CALL_IDS_FROM && !this.ids.has(id)
      );
  }

  private addNumber(value: number): void {
    if (value < CLOCK_START_US) this.mixer.addNumber(value);
    else if (value < CALL_IDS_FROM) this.times.push(value);
    else {
      if (!this.ids.has(value)) this.ids.set(value, this.ids.size);
      this.mixer.add(this.ids.get(value) as number);
    }
  }

  private addObject(value: object): void {
    const { mixer } = this;
    if (value.constructor === Object) {
      for (const name in value) {
        const field = (value as Record<string, unknown>)[name];
        if (field === undefined) continue;
        mixer.add(hashOfText(name));
        this.add(field);
      }
    } else if (Array.isArray(value)) {
      mixer.add(MARKS.array + value.length);
      for (const item of value) this.add(item);
    } else if (value instanceof Map) this.addMap(value);
    else if (value instanceof Set) {
      mixer.add(MARKS.set + value.size);
      for (const item of value.size > 1 ? [...value].sort() : value) this.add(item);
    } else if (value instanceof Ring) mixer.add(hashOfText(value.version));
    else if (value instanceof EventQueue) this.queues.push(value);
    else if (value instanceof IdTable) {
      for (const [id, item] of [...value.entries()].sort(([a], [b]) => a - b)) {
        this.addNumber(id);
        this.add(item);
      }
    } else if (value instanceof CountedRandom) mixer.add(value.draws);
    else this.addInstance(value);
  }

  private addMap(value: ReadonlyMap<unknown, unknown>): void {
    this.mixer.add(MARKS.map + value.size);
    // The keys are sorted, so that the hash does not depend on the order in which the entries were
    // added.
    for (const key of value.size > 1 ? [...value.keys()].sort() : value.keys()) {
      this.add(key);
      this.add(value.get(key));
    }
  }

  /**
   * Adds an instance of a class. Only instances can refer to each other in cycles, so only they are
   * checked for repeated visits.
   */
  private addInstance(value: object): void {
    const { mixer, seen } = this;
    const known = seen.get(value);
    if (known !== undefined) {
      mixer.add(known);
      return;
    }
    seen.set(value, seen.size);
    const { constructor } = value;
    if (CLASSES_LEFT_OUT.has(constructor)) return;
    const without = LEFT_OUT.get(constructor);
    for (const name in value) {
      if (without?.has(name) !== true) this.add((value as Record<string, unknown>)[name]);
    }
  }
}
