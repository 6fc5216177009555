/**
 * Gives the values of a run readable names. The nodes store values such as `w53`, which tells the
 * checkers which put wrote it. A user sees a shopping cart instead. A put writes one item. An
 * update writes the items that it read and its own, without the one that it removes.
 */
import type { Siblings } from "../../dynamo/versions/versions.ts";
import { textIn } from "../../text/bytes.ts";
import { plural, shorten } from "../../text/format.ts";
import { labelOf } from "../checkers/checker.ts";
import { describeValue } from "../report/describe.ts";
import { givenBytes, type History, type Operation } from "../workload/history.ts";
import type { CartRule } from "../workload/workload_plan.ts";

/** The item names for writes to which the scenario gives no item. */
const GROCERIES: readonly string[] =
  ("milk bread eggs tea rice jam figs salt oats nuts corn peas soup oil plums beans honey pears " +
    "leeks limes kale tofu dates pasta flour sugar cocoa mint basil melon apples butter cheese " +
    "olives onions grapes lemons coffee pepper carrots").split(" ");

/**
 * The most items with which a cart is shown in full. A larger cart shows only its latest items,
 * which tell it from its siblings.
 */
const ITEMS_MAX = 5;
const LATEST_ITEMS = 2;
const GIVEN_LENGTH_MAX = 80;

interface Item {
  readonly text: string;
  /** The id of the write that added the item. */
  readonly write: number;
}

interface Cart {
  /** The cart's latest items, at most {@link ITEMS_MAX}. */
  readonly items: readonly Item[];
  readonly hasMore: boolean;
}

export class ValueNames {
  private readonly carts = new Map<number, Cart>();
  /** The item that each put added, by the put's id. */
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

  /**
   * Returns the cart that an operation wrote, such as `milk, bread`; null unless the operation is a
   * put.
   */
  writtenBy(id: number): string | null {
    const cart = this.carts.get(id);
    return cart === undefined ? null : textOf(cart);
  }

  /**
   * Returns the single cart that a client gets by merging the siblings of these writes with this
   * rule.
   */
  merged(writes: readonly number[], rule: CartRule): string {
    if (rule === "set") return textOf(cartOf(this.notRemoved(writes), []));
    const carts = this.cartsOf(rule === "latest" ? [Math.max(...writes)] : writes);
    return textOf(cartOf(carts.flatMap(({ items }) => items), carts));
  }

  /**
   * Returns the items that are left in an observed-remove set: a removal undoes only the additions
   * that its writer had seen.
   */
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

  /** Returns these writes, and all earlier writes whose carts were merged into theirs. */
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

  /**
   * Returns the id of the put that wrote the value; 0 for a tombstone, or if no put of this run
   * wrote it.
   */
  writerOf(value: string | null): number {
    return this.history.writerOf(value ?? "") ?? 0;
  }

  /** Returns the readable name for a value as the nodes store it; null for a tombstone. */
  nameOf(value: string | null): string | null {
    if (value === null) return null;
    return this.writtenBy(this.writerOf(value)) ?? describeValue(value);
  }

  /** Lists the values of these siblings for a sentence, such as `“milk” and “bread”`. */
  inWords(siblings: readonly Pick<Siblings[number], "value">[]): string {
    return quotedValues(siblings.map(({ value }) => this.nameOf(value)));
  }

  /**
   * Returns a name for the operation that includes what it wrote, such as `put #1 of cart
   * (“milk”)`.
   */
  labelOf(operation: Operation): string {
    const written = this.writtenBy(operation.id);
    return labelOf(operation) + (written === null ? "" : ` (${quotedValues([written])})`);
  }
}

/**
 * Returns the value that a script gave the put, as readable text; undefined if the script gave
 * none.
 */
function givenText(put: Operation): string | undefined {
  const bytes = givenBytes(put);
  if (bytes === null) return undefined;
  const text = textIn(Uint8Array.from(bytes, (each) => each.charCodeAt(0)));
  return text === null ? plural(bytes.length, "byte") : shorten(text, GIVEN_LENGTH_MAX);
}

/**
 * Returns a cart that has each of these items once. `sources` are the carts that the items come
 * from.
 */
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

/** Quotes the names of values, and joins them for a sentence. A null name is a tombstone. */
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
