/**
 * Values as things. The nodes of a run store `w53`, which tells the checkers who wrote it. A person
 * sees a cart instead: a put writes one item, and an update the items that it read and its own,
 * without the one that it removes.
 */
import type { Siblings } from "../../dynamo/versions/versions.ts";
import { textIn } from "../../text/bytes.ts";
import { plural, shorten } from "../../text/format.ts";
import { labelOf } from "../checkers/checker.ts";
import { describeValue } from "../report/describe.ts";
import { givenBytes, type History, type Operation } from "../workload/history.ts";
import type { CartRule } from "../workload/workload_plan.ts";

/** For writes that the scenario gives no item. */
const GROCERIES: readonly string[] =
  ("milk bread eggs tea rice jam figs salt oats nuts corn peas soup oil plums beans honey pears " +
    "leeks limes kale tofu dates pasta flour sugar cocoa mint basil melon apples butter cheese " +
    "olives onions grapes lemons coffee pepper carrots").split(" ");

/** A value with more items shows only its latest ones, which tell it from its siblings. */
const ITEMS_MAX = 5;
const LATEST_ITEMS = 2;
const GIVEN_LENGTH_MAX = 80;

interface Item {
  readonly text: string;
  /** The write that added it. */
  readonly write: number;
}

interface Cart {
  /** The latest ones, at most {@link ITEMS_MAX}. */
  readonly items: readonly Item[];
  readonly hasMore: boolean;
}

export class Things {
  private readonly carts = new Map<number, Cart>();
  /** The item that each put added. */
  private readonly added = new Map<number, Item>();

  constructor(private readonly history: History) {
    const spare = spareItems(new Set(history.operations.map(({ item }) => item)));
    for (const operation of history.operations) {
      const { id, kind, removes } = operation;
      if (kind !== "put") continue;
      const given = givenText(operation);
      const item = operation.item ?? given;
      const onlyRemoves = item === undefined && removes !== undefined;
      const own = onlyRemoves ? [] : [{ text: item ?? spare.next().value, write: id }];
      for (const each of own) this.added.set(id, each);
      const read = given === undefined ? this.cartsOf(this.readBy(id)) : [];
      const kept = read.flatMap(({ items }) => items).filter(({ text }) => text !== removes);
      this.carts.set(id, cartOf([...kept, ...own], read));
    }
  }

  /** What an operation wrote, such as `milk, bread`; null unless it is a put. */
  writtenBy(id: number): string | null {
    const cart = this.carts.get(id);
    return cart === undefined ? null : textOf(cart);
  }

  /** The one cart that the client of a get makes of the siblings that these writes made. */
  merged(writes: readonly number[], rule: CartRule): string {
    if (rule === "set") return textOf(cartOf(this.notRemoved(writes), []));
    const carts = this.cartsOf(rule === "latest" ? [Math.max(...writes)] : writes);
    return textOf(cartOf(carts.flatMap(({ items }) => items), carts));
  }

  /** The observed-remove set: a removal undoes the additions that its writer had seen, no others. */
  private notRemoved(writes: readonly number[]): Item[] {
    const past = this.withPast(writes);
    const items = new Set([...past].flatMap((id) => this.added.get(id) ?? []));
    for (const id of past) {
      const { removes } = this.history.get(id);
      if (removes === undefined) continue;
      const seen = this.withPast(this.readBy(id));
      for (const item of items) {
        if (item.text === removes && seen.has(item.write)) items.delete(item);
      }
    }
    return [...items];
  }

  /** The writes, and all whose carts went into theirs. */
  private withPast(writes: readonly number[]): Set<number> {
    const past = new Set(writes);
    for (const id of past) for (const earlier of this.readBy(id)) past.add(earlier);
    return past;
  }

  private readBy(write: number): readonly number[] {
    const { act, parents } = this.history.get(write);
    return act === "update" ? parents : [];
  }

  private cartsOf(writes: readonly number[]): Cart[] {
    return writes.flatMap((write) => this.carts.get(write) ?? []);
  }

  /** The put that wrote the value; 0 for a tombstone, or if no put of this run did. */
  writerOf(value: string | null): number {
    return this.history.writerOf(value ?? "") ?? 0;
  }

  /** The name of a value as the nodes store it; null for a tombstone. */
  nameOf(value: string | null): string | null {
    if (value === null) return null;
    return this.writtenBy(this.writerOf(value)) ?? describeValue(value);
  }

  /** `“milk” and “bread”` */
  inWords(siblings: readonly Pick<Siblings[number], "value">[]): string {
    return quotedValues(siblings.map(({ value }) => this.nameOf(value)));
  }

  /** `put #1 of cart (“milk”)` */
  labelOf(operation: Operation): string {
    const written = this.writtenBy(operation.id);
    return labelOf(operation) + (written === null ? "" : ` (${quotedValues([written])})`);
  }
}

/** The value that a script gave the put, for people. */
function givenText(put: Operation): string | undefined {
  const bytes = givenBytes(put);
  if (bytes === null) return undefined;
  const text = textIn(Uint8Array.from(bytes, (each) => each.charCodeAt(0)));
  return text === null ? plural(bytes.length, "byte") : shorten(text, GIVEN_LENGTH_MAX);
}

/** A cart with each of the items once. `sources` are the carts that they come from. */
function cartOf(all: readonly Item[], sources: readonly Cart[]): Cart {
  const items = all.toSorted((a, b) => a.write - b.write)
    .filter(({ text }, i, sorted) => sorted.findIndex((each) => each.text === text) === i);
  const hasMore = items.length > ITEMS_MAX || sources.some((cart) => cart.hasMore);
  return { items: items.slice(-ITEMS_MAX), hasMore };
}

function textOf({ items, hasMore }: Cart): string {
  const texts = items.map(({ text }) => text);
  return (hasMore ? ["…", ...texts.slice(-LATEST_ITEMS)] : texts).join(", ") || "(empty)";
}

/** Names of values for a sentence; null is a tombstone. */
export function quotedValues(names: readonly (string | null)[]): string {
  return names.map((name) => name === null ? "a tombstone" : `“${name}”`).join(" and ") ||
    "nothing";
}

function* spareItems(taken: ReadonlySet<string | undefined>): Generator<string, never> {
  for (let round = 1;; round++) {
    for (const grocery of GROCERIES) {
      const item = round === 1 ? grocery : `${grocery} ${round}`;
      if (!taken.has(item)) yield item;
    }
  }
}
