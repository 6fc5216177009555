/**
 * A reference model of a quorum store without faults, written from docs/protocol.md and its
 * transcripts. It imports nothing, so it shares no mistake with the product's code. A record is the
 * set of the writes that it holds or has replaced, with a bit for each. Merging is then a union,
 * and a get is stale if its result lacks the bit of an acknowledged write.
 */

/** The number that represents the clients as one end of a link. Nodes are numbered from 0. */
export const CLIENT = -1;
const LOAD_MS = 0.05;
const STORE_MS = 0.2;

export interface Setup {
  readonly nodes: number;
  readonly n: number;
  readonly r: number;
  readonly w: number;
  readonly readRepair: boolean;
  readonly keys: number;
  readonly operations: number;
  readonly rate: number;
  readonly acts: Readonly<Record<"get" | "put" | "update", number>>;
  /** The nodes to which clients send requests. Null means that they ask the owners of each key. */
  readonly entries: readonly number[] | null;
  /** Returns the latency spec of a link: a constant, `uniform(min,max)` or `exp(rate)`. */
  spec(from: number, to: number): string;
}

interface Copy {
  record: bigint;
  /** The changes that are not stored yet. */
  readonly changes: { record: bigint; stored: Done; merged: Done | undefined }[];
}

interface Key {
  readonly owners: readonly number[];
  /** The key's copies, indexed by node. */
  readonly copies: readonly Copy[];
  readonly repairing: Set<string>;
  writes: bigint;
  acknowledged: bigint;
}

type Done = (record: bigint) => void;

export class QuorumStore {
  readonly latenciesMs: Record<"get" | "put", number[]> = { get: [], put: [] };
  staleGets = 0;
  messages = 0;
  private nowMs = 0;
  /** The pending events, sorted so that the next one to happen is at the end. */
  private readonly events: { atMs: number; happen: () => void }[] = [];

  constructor(private readonly setup: Setup, private readonly random: () => number) {}

  /** Runs until all operations are answered and the owners of each key are equal. */
  run(): this {
    const { nodes, n, operations } = this.setup;
    const { get, put } = this.latenciesMs;
    const keys = Array.from({ length: this.setup.keys }, (_, k): Key => ({
      owners: Array.from({ length: n }, (_, i) => (k + i) % nodes),
      copies: Array.from({ length: nodes }, () => ({ record: 0n, changes: [] })),
      repairing: new Set(),
      writes: 0n,
      acknowledged: 0n,
    }));
    this.arrive(keys, operations);
    const isEqual = (key: Key) =>
      key.owners.every((i) => key.copies[i]!.record === key.acknowledged);
    while (get.length + put.length < operations || !keys.every(isEqual)) {
      const { atMs, happen } = this.events.pop()!;
      this.nowMs = atMs;
      happen();
    }
    return this;
  }

  /**
   * Schedules the remaining operations at random times. An update counts as two operations, in the
   * rate too.
   */
  private arrive(keys: readonly Key[], left: number): void {
    if (left === 0) return;
    const { acts: { get, put, update }, rate, entries } = this.setup;
    const key = this.pick(keys);
    const entry = this.pick(entries ?? key.owners);
    const drawn = this.random() * (get + put + update);
    const isUpdate = drawn >= get + put && left > 1;
    if (drawn < put) this.put(key, entry, 0n);
    else this.get(key, entry, (context) => isUpdate && this.put(key, entry, context));
    const actsPerMs = rate / 1_000 / (1 + update / (get + put + update));
    this.after(this.draw(`exp(${actsPerMs})`), () => this.arrive(keys, left - (isUpdate ? 2 : 1)));
  }

  /**
   * Runs a get, which answers with the first R replies. After all N replies, it repairs the owners
   * that lack a write.
   */
  private get(key: Key, entry: number, done: Done): void {
    const due = key.acknowledged;
    this.request("get", key, entry, (coordinator, answer) => {
      const replies = new Map<number, bigint>();
      let merged = 0n;
      for (const owner of key.owners) {
        const load = (reply: Done) => this.after(LOAD_MS, () => reply(key.copies[owner]!.record));
        this.call(coordinator, owner, load, (record) => {
          replies.set(owner, record);
          merged |= record;
          if (replies.size === this.setup.r) answer(merged);
          if (replies.size < this.setup.n || !this.setup.readRepair) return;
          for (const node of key.owners.filter((each) => replies.get(each) !== merged)) {
            this.repair(key, coordinator, node, merged);
          }
        });
      }
    }, (record) => {
      if ((due & record) !== due) this.staleGets++;
      done(record);
    });
  }

  /**
   * Sends a read repair, unless the node's previous repair of this key to the same owner is still
   * unanswered.
   */
  private repair(key: Key, from: number, to: number, record: bigint): void {
    const link = `${from}>${to}`;
    if (key.repairing.has(link)) return;
    key.repairing.add(link);
    const serve = (reply: Done) => this.merge(key, to, record, reply);
    this.call(from, to, serve, () => key.repairing.delete(link));
  }

  /**
   * Runs a put. The coordinator sends its whole new record while storing it, and answers once W
   * copies are stored.
   */
  private put(key: Key, entry: number, context: bigint): void {
    const write = 1n << key.writes++;
    this.request("put", key, entry, (coordinator, answer) => {
      let copies = 0;
      const count: Done = () => ++copies === this.setup.w && answer(write);
      this.merge(key, coordinator, context | write, count, (record) => {
        for (const node of key.owners.filter((each) => each !== coordinator)) {
          this.call(coordinator, node, (reply) => this.merge(key, node, record, reply), count);
        }
      });
    }, () => key.acknowledged |= write);
  }

  /**
   * Sends a client's request to a node. A node that does not own the key forwards it to the first
   * owner.
   */
  private request(
    kind: "get" | "put",
    { owners }: Key,
    entry: number,
    coordinate: (coordinator: number, answer: Done) => void,
    done: Done,
  ): void {
    const startMs = this.nowMs;
    const coordinator = owners.includes(entry) ? entry : owners[0]!;
    const serve = (answer: Done) => coordinate(coordinator, answer);
    this.call(CLIENT, entry, (answer) => this.call(entry, coordinator, serve, answer), (record) => {
      this.latenciesMs[kind].push(this.nowMs - startMs);
      done(record);
    });
  }

  /**
   * Loads a node's copy, merges `record` into it, and stores it. Changes that find the copy busy
   * wait, and then share one store.
   */
  private merge(key: Key, node: number, record: bigint, stored: Done, merged?: Done): void {
    const copy = key.copies[node]!;
    copy.changes.push({ record, stored, merged });
    if (copy.changes.length === 1) this.after(LOAD_MS, () => this.store(copy));
  }

  private store(copy: Copy): void {
    const batch = [...copy.changes];
    const record = batch.reduce((all, change) => all | change.record, copy.record);
    for (const { merged } of batch) merged?.(record);
    this.after(record === copy.record ? 0 : STORE_MS, () => {
      copy.record = record;
      for (const { stored } of batch) stored(record);
      copy.changes.splice(0, batch.length);
      if (copy.changes.length > 0) this.store(copy);
    });
  }

  private call(from: number, to: number, serve: (reply: Done) => void, done: Done): void {
    if (from === to) return serve(done);
    this.send(from, to, () => serve((record) => this.send(to, from, () => done(record))));
  }

  private send(from: number, to: number, receive: () => void): void {
    this.after(this.draw(this.setup.spec(from, to)), () => {
      if (from !== CLIENT && to !== CLIENT) this.messages++;
      receive();
    });
  }

  private after(ms: number, happen: () => void): void {
    const atMs = this.nowMs + ms;
    const place = this.events.findLastIndex((event) => event.atMs > atMs) + 1;
    this.events.splice(place, 0, { atMs, happen });
  }

  private draw(spec: string): number {
    const [a = NaN, b = NaN] = spec.match(/[\d.]+/g)!.map(Number);
    if (spec.startsWith("exp")) return -Math.log(1 - this.random()) / a;
    return spec.startsWith("uniform") ? a + (b - a) * this.random() : a;
  }

  private pick<T>(values: readonly T[]): T {
    return values[Math.floor(this.random() * values.length)]!;
  }
}
