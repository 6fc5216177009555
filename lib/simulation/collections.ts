/** Walks a node's whole state, so that checks for leaks need no list of what a node keeps. */
import { Membership } from "../dynamo/membership/membership.ts";
import type { Replica } from "../dynamo/replica.ts";
import { Ring } from "../dynamo/ring/ring.ts";
import { EventQueue } from "../dynamo/util/event_queue.ts";
import { IdTable } from "../dynamo/util/id_table.ts";

interface Collection {
  /** The path of fields that leads from the replica to the collection. */
  readonly where: string;
  readonly size: number;
  /** True if the collection is a map with this key, or a set with this item. */
  has(key: string): boolean;
}

/**
 * Returns the arrays, maps, sets, tables and queues in the node's state, apart from the membership
 * and the ring. Those two list former members too, up to a limit.
 */
export function collectionsOf(replica: Replica): Collection[] {
  const found: Collection[] = [];
  const seen = new Set<object>();
  const visitAll = (items: readonly unknown[], where: string): void => {
    for (const each of items.filter(isObject)) visit(each, where);
  };
  const visit = (value: object, where: string): void => {
    if (seen.has(value)) return;
    seen.add(value);
    if (value instanceof Membership || value instanceof Ring || ArrayBuffer.isView(value)) return;
    if (value instanceof Map || value instanceof Set) {
      found.push({ where, size: value.size, has: (key) => value.has(key) });
      for (const each of value.values()) if (isObject(each)) visit(each, where);
    } else if (Array.isArray(value)) {
      found.push({ where, size: value.length, has: () => false });
      visitAll(value, where);
    } else if (value instanceof IdTable || value instanceof EventQueue) {
      // The arrays inside keep their room after a burst, so only the entries are counted.
      found.push({ where, size: value.size, has: () => false });
      visitAll(value instanceof IdTable ? [...value.entries()] : value.waiting(), where);
    } else {
      for (const name in value) {
        const each = value[name as keyof object];
        if (isObject(each)) visit(each, `${where}.${name}`);
      }
    }
  };
  visit(replica, replica.self);
  return found;
}

function isObject(value: unknown): value is object {
  return typeof value === "object" && value !== null;
}
