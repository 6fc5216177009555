/**
 * A cluster of replicas without a host. Their disks answer at once, and messages arrive only when
 * the test delivers them. Use it when a test chooses the order of events itself; `lib/simulation`
 * runs complete simulations.
 */
import assert from "node:assert/strict";
import { positionOf } from "../../lib/dynamo/ring/position.ts";
import type { Boot } from "../../lib/dynamo/types/boot.ts";
import type { ClusterConfig } from "../../lib/dynamo/types/config.ts";
import type { Effect } from "../../lib/dynamo/types/events.ts";
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import type { PeerMethod, PeerReply, PeerRequest } from "../../lib/dynamo/types/peer_messages.ts";
import type { KeyPlace, StoredRecord } from "../../lib/dynamo/types/records.ts";
import { PlaceIndex } from "../../lib/simulation/world/place_index.ts";
import { IDS, ReplicaHarness } from "./replica_harness.ts";

/** The maximum number of rounds in a loop that runs until no disk access or call is left. */
const ROUNDS_MAX = 1_000;

/** An in-memory disk: records by key, with an index in the order of scans. */
class Disk extends Map<string, StoredRecord> {
  private sorted: PlaceIndex | null = null;

  override set(key: string, record: StoredRecord): this {
    if (!this.has(key)) this.sorted = null;
    return super.set(key, record);
  }

  override delete(key: string): boolean {
    this.sorted = null;
    return super.delete(key);
  }

  get index(): PlaceIndex {
    return this.sorted ??= new PlaceIndex(
      this.keys().map((key) => ({ key, position: positionOf(key) })),
    );
  }

  get places(): readonly KeyPlace[] {
    return this.index.page({ after: null, limit: Infinity }).places;
  }
}

const ACCESSES = [
  "load",
  "store",
  "remove",
  "scan",
  "scan-hints",
  "save",
  "save-disk-state",
] as const;
type Access = Effect & { readonly kind: typeof ACCESSES[number] };

const isAccess = (effect: Effect): effect is Access =>
  (ACCESSES as readonly string[]).includes(effect.kind);

/** Returns the key that a disk access reads or writes, or null if it concerns no single key. */
function keyOf(access: Access): string | null {
  if (access.kind === "store") return access.record.key;
  return "key" in access ? access.key : null;
}

/** A replica with a disk. */
class DiskHarness extends ReplicaHarness {
  readonly disk = new Disk();
  /** The maximum number of records in one page of a scan. */
  pageMax = Infinity;
  /** Keys whose records can be neither read nor written. */
  readonly damaged = new Set<string>();

  /** Carries out all pending disk accesses, and any further accesses that they cause. */
  settle(): void {
    for (let round = 0; round < ROUNDS_MAX; round++) {
      const accesses = this.effects.filter(isAccess);
      if (accesses.length === 0) return;
      this.effects = this.effects.filter((effect) => !isAccess(effect));
      for (const access of accesses) this.carryOut(access);
    }
    assert.fail("the disk is never idle");
  }

  private carryOut(effect: Access): void {
    const { disk, damaged } = this;
    const key = keyOf(effect);
    if (key !== null && damaged.has(key)) {
      const unreadable = effect.kind === "load";
      this.step({ kind: "storage-failed", id: effect.id, reason: "damaged", unreadable });
      return;
    }
    switch (effect.kind) {
      case "load":
        this.step({ kind: "loaded", id: effect.id, record: disk.get(effect.key) ?? null });
        return;
      case "scan": {
        const limit = Math.min(effect.limit, this.pageMax);
        const { places, next } = disk.index.page({ ...effect, limit });
        const records = places.map(({ key }) => disk.get(key) as StoredRecord);
        this.step({ kind: "scanned", id: effect.id, records, next });
        return;
      }
      case "scan-hints": {
        const { target, after } = effect;
        const isOwed = ({ key }: KeyPlace) =>
          disk.get(key)?.hintFor?.some(({ node }) => node === target) === true;
        const places = disk.index.page({ after, limit: Infinity }).places.filter(isOwed);
        this.step({ kind: "hints-scanned", id: effect.id, places: places.slice(0, effect.limit) });
        return;
      }
      case "store":
        disk.set(effect.record.key, effect.record);
        break;
      case "remove":
        disk.delete(effect.key);
        break;
      case "save":
      case "save-disk-state":
        break;
    }
    this.step({ kind: "stored", id: effect.id });
  }
}

type Call = Effect & { readonly kind: "call" };

interface Waiting {
  readonly from: NodeId;
  readonly call: Call;
  /** The id of the request at the node that was called. */
  readonly request: number;
}

/** The replicas of all members, and the delivery of calls between them. */
export class ReplicaCluster {
  /** The nodes that are down: no call reaches them. */
  readonly down = new Set<NodeId>();
  /** The calls that have been delivered so far. */
  readonly carried: Call[] = [];
  /**
   * Lets a test answer a call in place of the called node. It returns the reply, null for no reply
   * at all, or undefined to let the node answer.
   */
  answer: (call: Call) => PeerReply | null | undefined = () => undefined;
  private readonly nodes = new Map<NodeId, DiskHarness>();
  /**
   * Delivered calls that are not answered yet, because the called node is waiting for calls of its
   * own.
   */
  private waiting: Waiting[] = [];

  constructor(private readonly config: Partial<ClusterConfig>) {
    for (const id of IDS) this.nodes.set(id, new DiskHarness(id, config));
  }

  at(id: NodeId): DiskHarness {
    return this.nodes.get(id) as DiskHarness;
  }

  /** Starts all nodes. */
  start(): void {
    for (const node of this.nodes.values()) {
      node.step({ kind: "start" });
      node.settle();
    }
  }

  /** Restarts a node on its existing disk. */
  restart(id: NodeId, boot: Partial<Boot> = {}): void {
    const before = this.at(id);
    const node = new DiskHarness(id, this.config, { incarnation: 5, ...boot });
    node.now = before.now;
    for (const [key, record] of before.disk) node.disk.set(key, record);
    this.nodes.set(id, node);
    node.step({ kind: "start" });
    node.settle();
  }

  /** Takes out and returns the undelivered calls of one method that the node `from` has made. */
  calls(from: NodeId, method: PeerMethod): Call[] {
    return this.at(from).calls(method);
  }

  /**
   * Sends a peer request and returns the reply. The node must be able to answer without calling
   * another node.
   */
  ask(to: NodeId, from: NodeId, request: PeerRequest): PeerReply {
    const answer = this.send(to, from, request);
    assert.ok(answer !== undefined, "the disk alone does not answer it");
    return answer;
  }

  private send(to: NodeId, from: NodeId, request: PeerRequest): PeerReply | undefined {
    const node = this.at(to);
    const answer = node.asked(from, request);
    node.settle();
    return answer ?? node.answerTo();
  }

  deliver(from: NodeId, call: Call): void {
    const { id, to, request } = call;
    const caller = this.at(from);
    if (this.down.has(to)) {
      caller.step({ kind: "call-failed", id, undelivered: true, reason: "refused" });
    } else {
      this.carried.push(call);
      const answer = this.answer(call);
      const reply = answer === undefined ? this.send(to, from, request) : answer;
      if (reply === undefined) {
        this.waiting.push({ from, call, request: this.at(to).lastRequest });
      } else if (reply !== null) caller.step({ kind: "reply", id, reply });
    }
    caller.settle();
  }

  /** Delivers the replies to waiting calls that have been answered in the meantime. */
  private deliverAnswers(): void {
    const { waiting } = this;
    this.waiting = [];
    for (const each of waiting) {
      const { from, call: { id, to }, request } = each;
      const reply = this.at(to).answerTo(request);
      if (reply === undefined) this.waiting.push(each);
      else this.at(from).step({ kind: "reply", id, reply });
      this.at(from).settle();
    }
  }

  /** Delivers the calls of all nodes, and any further calls that they cause. */
  carry(): void {
    for (let round = 0; round < ROUNDS_MAX; round++) {
      let isIdle = true;
      for (const [from, node] of this.nodes) {
        for (const call of node.take("call")) {
          this.deliver(from, call);
          isIdle = false;
        }
      }
      this.deliverAnswers();
      if (isIdle) return;
    }
    assert.fail("the calls never end");
  }

  /** Advances the time. Disk accesses are carried out, but no message is delivered. */
  pass(ms: number): void {
    for (const node of this.nodes.values()) {
      node.pass(ms);
      node.settle();
    }
  }

  /** Returns the nodes that have a record of the key. */
  holders(key: string): NodeId[] {
    return IDS.filter((id) => this.at(id).disk.has(key));
  }
}
