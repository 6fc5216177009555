/**
 * The index of hints: for each target node, the keys whose records this node must deliver to it
 * (hinted handoff; SOSP 2007, section 4.6). The record itself is an ordinary one. The hint only names
 * the target, and changes in the same commit as the record.
 */
import type { NodeId } from "../../../lib/dynamo/types/ids.ts";
import {
  type HintChange,
  isAfter,
  type KeyPlace,
  type StoredRecord,
} from "../../../lib/dynamo/types/records.ts";
import type { KvTable } from "./kv_table.ts";
import type { Batch } from "./kv_writer.ts";
import {
  type Address,
  hintAddress,
  hintPrefix,
  objectAddress,
  objectsFrom,
  partsOfHint,
  positionAt,
} from "../format/record_address.ts";
import { inRingOrder } from "../format/ring_order.ts";
import type { HintScanOptions } from "../storage.ts";

const NO_HINTS: ReadonlySet<Address> = new Set();
const encoder = new TextEncoder();
const decoder = new TextDecoder("utf-8", { ignoreBOM: true });
/**
 * A hint's key counts as one mutation for every this many bytes. Deno KV allows 1,000 mutations but
 * only 80 KiB of keys in a commit, so the limit on mutations then also limits the keys.
 */
const KEY_BYTES = 80;

/** Returns the most bytes and mutations that a change of a record's hints adds to a commit. */
export function costOf(
  key: string,
  { add = [], remove = [] }: HintChange,
): { bytes: number; mutations: number } {
  const mutationsFor = (target: NodeId) => Math.ceil((3 * target.length + 30) / KEY_BYTES);
  return {
    bytes: 3 * key.length * add.length,
    mutations: [...add, ...remove].reduce((sum, target) => sum + mutationsFor(target), 0),
  };
}

export class KvHints {
  /** The addresses of the records that have a hint, by the hint's target. */
  readonly #held = new Map<NodeId, Set<Address>>();
  /**
   * The records whose last write was reported as failed, and later turned out to be durable. The
   * next writer of such a record may not know of that write.
   */
  readonly #late = new Set<Address>();

  constructor(readonly table: KvTable) {}

  get count(): number {
    let count = 0;
    for (const held of this.#held.values()) count += held.size;
    return count;
  }

  counts(): ReadonlyMap<NodeId, number> {
    return new Map([...this.#held].map(([target, held]) => [target, held.size]));
  }

  async load(): Promise<void> {
    for await (const { address } of this.table.rows("h")) {
      const { target, object } = partsOfHint(address);
      this.#add(target, object);
    }
  }

  /**
   * Returns the change to make to the index when `record` is stored with the caller's change
   * `given`. A null record is a delete.
   */
  changeFor(
    object: Address,
    record: StoredRecord | null,
    given: HintChange,
    batch?: Batch,
  ): HintChange {
    if (record !== null && (this.#late.size === 0 || !this.#late.has(object))) return given;
    // Remove every existing hint, including the hints that earlier writes in this batch add.
    const remove = [...given.remove ?? [], ...this.targetsOf(object, batch)];
    if (record === null) return { remove };
    // The caller may have computed its change from the record as it was before the late commit. So
    // add the hints again that the new record itself lists.
    return { remove, add: [...given.add ?? [], ...(record.hintFor ?? []).map(({ node }) => node)] };
  }

  stage(batch: Batch, object: Address, key: string, change: HintChange): void {
    for (const target of change.remove ?? []) batch.set(hintAddress(target, object), null);
    if (change.add === undefined || change.add.length === 0) return;
    const bytes = encoder.encode(key);
    for (const target of change.add) batch.set(hintAddress(target, object), bytes);
    batch.hinted.set(object, [...batch.hinted.get(object) ?? [], ...change.add]);
  }

  committed(object: Address, change: HintChange, isLate: boolean): void {
    if (isLate) this.#late.add(object);
    else if (this.#late.size > 0) this.#late.delete(object);
    for (const target of change.remove ?? []) this.#remove(target, object);
    for (const target of change.add ?? []) this.#add(target, object);
  }

  /** Returns the nodes for which the record has a hint, including the hints that `batch` adds. */
  targetsOf(object: Address, batch?: Batch): NodeId[] {
    const targets = [...batch?.hinted.get(object) ?? []];
    for (const [target, held] of this.#held) if (held.has(object)) targets.push(target);
    return [...new Set(targets)];
  }

  async scan(target: NodeId, { after, limit }: HintScanOptions): Promise<KeyPlace[]> {
    if ((this.#held.get(target) ?? NO_HINTS).size === 0) return [];
    const prefix = hintPrefix(target);
    const start = prefix + (after ? objectsFrom(after.position).slice(1) : "");
    // The prefix ends with a NUL, so the same prefix with a 1 sorts after all of the target's
    // hints.
    const end = `${prefix.slice(0, -1)}\u0001`;
    const places: KeyPlace[] = [];
    for await (const place of inRingOrder(this.#places(start, end, limit + 1))) {
      if (after !== undefined && !isAfter(place, after)) continue;
      places.push(place);
      if (places.length >= limit) break;
    }
    return places;
  }

  async *#places(start: Address, end: Address, block: number): AsyncGenerator<KeyPlace> {
    for await (const { address, value } of this.table.rowsFrom(start, end, block)) {
      const { object } = partsOfHint(address);
      if (!(value instanceof Uint8Array)) continue;
      const place = { key: decoder.decode(value), position: positionAt(object) };
      // A damaged hint is skipped; its target gets the record by anti-entropy.
      if (objectAddress(place.key, place.position) === object) yield place;
    }
  }

  #add(target: NodeId, object: Address): void {
    const held = this.#held.get(target);
    if (held === undefined) this.#held.set(target, new Set([object]));
    else held.add(object);
  }

  #remove(target: NodeId, object: Address): void {
    const held = this.#held.get(target);
    held?.delete(object);
    if (held?.size === 0) this.#held.delete(target);
  }
}
