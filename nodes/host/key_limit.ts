/**
 * Limits the number of keys on a node, because each key takes memory.
 *
 * At the limit, a put of a new key is refused before the replica sees it, so the refusal is
 * definite. Writes that other nodes have accepted must still find room, or replicas would differ
 * permanently. So the store accepts somewhat more records than the limit, and only then refuses new
 * keys as a full disk does.
 */
import type { Replica } from "../../lib/dynamo/replica.ts";
import { positionOf } from "../../lib/dynamo/ring/position.ts";
import type { Boot } from "../../lib/dynamo/types/boot.ts";
import type { ClientRequest } from "../../lib/dynamo/types/client_messages.ts";
import { type DynamoError, refusal } from "../../lib/dynamo/types/errors.ts";
import type { Backlog } from "../../lib/health/backlog.ts";
import { areTombstonesMany, tombstoneOutlook } from "../../lib/health/backlog_words.ts";
import type { Warning } from "../../lib/health/warnings.ts";
import type { NodeLog } from "../system/log.ts";
import type { RecordStore } from "../storage/storage.ts";

interface OwnNode {
  readonly store: RecordStore;
  readonly replica: Replica;
  readonly boot: Boot;
  backlog(): Backlog;
}

const WARNING_SHARE = 0.9;

/** Returns the number of records that a store accepts if its node is limited to `keysMax` keys. */
export function recordsMaxFor(keysMax: number): number {
  return keysMax + Math.max(1_000, Math.ceil(keysMax / 10));
}

export class KeyLimit {
  /**
   * The last threshold that was logged, as a share of the limit: 0 (none), the warning share, 1, or
   * the store's own higher limit.
   */
  private loggedShare = 0;

  constructor(
    readonly keysMax: number,
    private readonly node: OwnNode,
    private readonly log?: Pick<NodeLog, "info" | "warn">,
  ) {}

  get warnings(): Warning[] {
    const keys = this.node.store.count();
    if (keys < WARNING_SHARE * this.keysMax) return [];
    const holds = `the node holds ${keys} keys of at most ${this.keysMax}`;
    const { aboutTombstones } = this;
    if (keys >= recordsMaxFor(this.keysMax)) {
      const text = `${holds}, and refuses new ones even from its peers, so no transfer to it and ` +
        `no refill can end${aboutTombstones}`;
      return [{ code: "copies-refused", text }];
    }
    return keys < this.keysMax
      ? [{
        code: "keys-near-limit",
        text: `${holds}, and will soon refuse new ones${aboutTombstones}`,
      }]
      : [{ code: "keys-at-limit", text: `${holds}, and refuses new ones${aboutTombstones}` }];
  }

  /**
   * The sentence to append to one about the limit, if deleted keys take much of the room or may do
   * so; otherwise "".
   */
  private get aboutTombstones(): string {
    const { replica, store } = this.node;
    const { keys } = replica.stats();
    if (keys === null) return ". Deleted keys count too, and the node is still counting them";
    if (!areTombstonesMany(keys.deleted, store.count())) return "";
    return `. Deleted keys count too: it has ${keys.deleted} deleted and ${keys.live} live, ` +
      `and ${tombstoneOutlook(this.node.backlog())}`;
  }

  /** Logs each change of the key count's state: near the limit, at it, full, or back to normal. */
  watch(): void {
    const share = this.node.store.count() / this.keysMax;
    if (this.loggedShare > 0 && share < WARNING_SHARE - 0.1) {
      this.loggedShare = 0;
      this.log?.info("the node has room for new keys again", { event: "key-limit-ended" });
    }
    if (share < WARNING_SHARE) return;
    const marks = [recordsMaxFor(this.keysMax) / this.keysMax, 1, WARNING_SHARE];
    const reached = marks.find((mark) => share >= mark) ?? 0;
    if (reached <= this.loggedShare) return;
    this.loggedShare = reached;
    for (const { text } of this.warnings) this.log?.warn(text, { event: "key-limit-began" });
  }

  /** Returns the error with which to refuse the request, or false if it may proceed. */
  refusalOf(request: ClientRequest): DynamoError | false {
    // A put with a context updates an existing key, even if this replica lacks that key.
    return request.method === "put" && request.context === null && this.refusalOfKey(request.key);
  }

  /**
   * Returns the error with which to refuse a put of the key, or false if the put may proceed. Only
   * a key that is new to this node is refused.
   */
  refusalOfKey(key: string): DynamoError | false {
    const { store, replica: { membership: { ring } }, boot: { self } } = this.node;
    if (store.count() < this.keysMax || store.sizeOf(key, positionOf(key)) > 0) return false;
    // Only an owner knows whether the key is new. Any other node lets the put be forwarded.
    return ring.primaries(ring.rangeOfKey(key)).includes(self) && refusal(
      "too-many-keys",
      `Cannot store a new key, as ${self} has reached its limit of ${this.keysMax} keys` +
        this.aboutTombstones,
    );
  }
}
