/**
 * Finds the keys of damaged records. Damage often destroys the key together with the record, and
 * leaves only the record's position on the ring. Without the key, the node can neither fetch a good
 * copy nor list the record for the range's next owner, which would then answer "absent" for an
 * acknowledged write.
 *
 * So the node asks all peers which keys they hold at that position. One answer with a key is
 * enough. If all peers have this node's ring and name no key, the node stops asking. If no key is
 * found and a call has failed, the next scan that meets the record asks again.
 */
import type { NodeContext } from "../node_context.ts";
import type { DamagedRecords } from "../requests/damaged_records.ts";
import { PutCoordinator } from "../requests/put_coordinator.ts";
import { type Position, positionAfter, positionOf } from "../ring/position.ts";
import { refusal } from "../types/errors.ts";
import type { Event } from "../types/events.ts";
import type { PeerReply, RequestOf } from "../types/peer_messages.ts";

/** The most records that a lookup reads at a position. Only an MD5 collision puts two there. */
const KEYS_MAX = 256;

/** One lookup, which asks all peers for the keys that they hold at one position of the ring. */
export class KeyLookup {
  readonly kind = "key-lookup";
  hasFailed = false;
  constructor(readonly id: number, readonly position: Position, public pending: number) {}
}

export class LostKeys {
  /** The keys, if any, that peers named for each damaged record's position, until its repair. */
  private readonly found = new Map<Position, readonly string[]>();
  /** The positions of damaged records whose keys wait for a lookup. One lookup runs at a time. */
  private readonly wanted = new Set<Position>();
  private isAsking = false;
  /** The peers' open `key.lookup` requests, by the id of the disk scan that will answer each. */
  private readonly questions = new Map<
    number,
    { readonly request: number; readonly ringVersion: string }
  >();

  constructor(private readonly node: NodeContext, private readonly damaged: DamagedRecords) {}

  /**
   * Returns the keys, if any, that peers have named for the damaged records at the given positions.
   * If a position has no result yet, queues its lookup and returns null. A node without peers gets
   * an empty list.
   */
  keysAt(positions: readonly Position[]): string[] | null {
    if (positions.length === 0 || this.node.peers.length === 0) return [];
    const unknown = positions.filter((position) => !this.found.has(position));
    if (unknown.length === 0) {
      return positions.flatMap((position) => this.found.get(position) ?? []);
    }
    for (const position of unknown) this.wanted.add(position);
    this.askNext();
    return null;
  }

  /** Forgets the key lookup for a repaired record, so that later damage gets a new lookup. */
  onChanged(key: string): void {
    if (this.found.size + this.wanted.size === 0) return;
    this.found.delete(positionOf(key));
    this.wanted.delete(positionOf(key));
  }

  private askNext(): void {
    const { node } = this;
    const [position] = this.wanted;
    if (this.isAsking || position === undefined || node.peers.length === 0) return;
    this.isAsking = true;
    const lookup = new KeyLookup(node.out.nextId(), position, node.peers.length);
    const conversation = node.conversations.add(lookup, { kind: "self" });
    const written = this.keysWrittenAt(position);
    if (written.length > 0) {
      this.end(lookup, written);
      return;
    }
    const request = { method: "key.lookup", position, ringVersion: node.ring.version } as const;
    for (const peer of node.peers) node.calls.ask(conversation, peer, request);
  }

  /**
   * Returns the keys at a position for which this node coordinates a write. Such a write may count
   * the damaged copy towards W, and reach the other disks only after they have been searched.
   */
  private keysWrittenAt(position: Position): string[] {
    const keys = this.node.conversations.all.flatMap(({ coordinator }) =>
      coordinator instanceof PutCoordinator ? [coordinator.key] : []
    );
    return [...new Set(keys)].filter((key) => positionOf(key) === position);
  }

  /** Handles one peer's reply to a lookup. `reply` is null if the call has failed. */
  onReply(lookup: KeyLookup, reply: PeerReply | null): void {
    const keys = reply?.status === "found" ? reply.keys : [];
    if (reply?.status !== "found") lookup.hasFailed = true;
    if (keys.length > 0) this.end(lookup, keys);
    else if (--lookup.pending === 0) this.end(lookup, lookup.hasFailed ? null : []);
  }

  /**
   * Ends a lookup, and passes the keys found to `DamagedRecords`, which repairs those that this
   * node owns. `keys` is null if the lookup has failed.
   */
  end({ id, position }: KeyLookup, keys: readonly string[] | null): void {
    this.node.conversations.end(id);
    this.isAsking = false;
    if (this.wanted.delete(position) && keys !== null) {
      this.found.set(position, keys);
      for (const key of keys) this.damaged.noteDamaged(key);
    }
    this.askNext();
  }

  onAsked(request: number, { position, ringVersion }: RequestOf<"key.lookup">): void {
    const written = this.keysWrittenAt(position);
    if (written.length > 0) {
      this.node.out.respond(request, { status: "found", keys: written });
      return;
    }
    const scan = this.node.out.scan(
      "lost-keys",
      { from: position, to: positionAfter(position) },
      null,
      KEYS_MAX,
    );
    this.questions.set(scan, { request, ringVersion });
  }

  onScanned({ id, records, damaged = [] }: Event & { kind: "scanned" }): void {
    const question = this.questions.get(id);
    if (question === undefined) return;
    this.questions.delete(id);
    const { node } = this;
    const keys = [...records.map(({ key }) => key), ...damaged];
    // A node whose ring differs from the asker's must not answer that it has no key, because the
    // lookup could then miss a copy that is moving:
    // 1. n1 asks, and n4 answers that it has nothing.
    // 2. n3 hands the range to n4, and drops its copy.
    // 3. The question reaches n3, which has nothing either.
    const isOtherRing = question.ringVersion !== node.ring.version;
    if (keys.length === 0 && node.out.guard("lookup-other-ring", isOtherRing)) {
      node.out.refuse(question.request, refusal("wrong-owner", `${node.self} knows another ring`));
    } else node.out.respond(question.request, { status: "found", keys });
  }

  onScanFailed(id: number): void {
    const question = this.questions.get(id);
    if (question === undefined) return;
    this.questions.delete(id);
    this.node.out.refuse(question.request, refusal("storage-failed", "The keys cannot be listed"));
  }
}
