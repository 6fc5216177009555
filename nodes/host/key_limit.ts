/**
 * The limit of keys on a node, each of which takes memory.
 *
 * A put of a new key is refused before the replica sees it, so the refusal is definite. What other nodes
 * have accepted must still find room, or replicas would differ for good. So the store takes somewhat more
 * records, and only then answers for a new one as a full disk does.
 */
import { LRUCache } from "lru-cache";
import type { Replica } from "../../lib/dynamo/replica.ts";
import { positionOf } from "../../lib/dynamo/ring/position.ts";
import type { Boot } from "../../lib/dynamo/types/boot.ts";
import type { ClientRequest } from "../../lib/dynamo/types/client_messages.ts";
import { type DynamoError, refusal } from "../../lib/dynamo/types/errors.ts";
import type { Warning } from "../../lib/health/warnings.ts";
import type { NodeLog } from "../system/log.ts";
import type { RecordStore } from "../storage/storage.ts";

const WARNING_SHARE = 0.9;

/** How many records the store of a node with this limit takes. */
export function recordsMaxFor(keysMax: number): number {
  return keysMax + Math.max(1_000, Math.ceil(keysMax / 10));
}

export class KeyLimit {
  /** A copy of a forwarded put must get the same verdict, or a refused put could be stored. */
  private readonly verdicts = new LRUCache<string, DynamoError | false>({ max: 8_192 });
  /** The share of the limit that the log has last told of: 0, the warning share, 1, or the store's. */
  private toldShare = 0;

  constructor(
    readonly keysMax: number,
    private readonly node: { store: RecordStore; replica: Replica; boot: Boot },
    private readonly log?: Pick<NodeLog, "info" | "warn">,
  ) {}

  get warnings(): Warning[] {
    const keys = this.node.store.count();
    if (keys < WARNING_SHARE * this.keysMax) return [];
    const holds = `the node holds ${keys} keys of at most ${this.keysMax}`;
    if (keys >= recordsMaxFor(this.keysMax)) {
      const text = `${holds}, and refuses new ones even from its peers, so no transfer to it and ` +
        "no refill can end";
      return [{ code: "copies-refused", text }];
    }
    return keys < this.keysMax
      ? [{ code: "keys-near-limit", text: `${holds}, and will soon refuse new ones` }]
      : [{ code: "keys-at-limit", text: `${holds}, and refuses new ones` }];
  }

  /** Logs each change of the key count's state: near the limit, at it, full, or back to normal. */
  watch(): void {
    const share = this.node.store.count() / this.keysMax;
    if (this.toldShare > 0 && share < WARNING_SHARE - 0.1) {
      this.toldShare = 0;
      this.log?.info("the node has room for new keys again", { event: "key-limit-ended" });
    }
    if (share < WARNING_SHARE) return;
    const marks = [recordsMaxFor(this.keysMax) / this.keysMax, 1, WARNING_SHARE];
    const reached = marks.find((mark) => share >= mark) ?? 0;
    if (reached <= this.toldShare) return;
    this.toldShare = reached;
    for (const { text } of this.warnings) this.log?.warn(text, { event: "key-limit-began" });
  }

  /** Why the request is refused; false if it is not. A forwarded request has a `requestId`. */
  refusalOf(request: ClientRequest, requestId?: string): DynamoError | false {
    // A put with a context overwrites a key, even if this replica lacks it.
    if (request.method !== "put" || request.context !== null) return false;
    if (requestId === undefined) return this.refusalOfKey(request.key);
    const verdict = this.verdicts.get(requestId) ?? this.refusalOfKey(request.key);
    this.verdicts.set(requestId, verdict);
    return verdict;
  }

  /** Why the key is refused, if it is new here; false if it is not. */
  refusalOfKey(key: string): DynamoError | false {
    const { store, replica: { membership: { ring } }, boot: { self } } = this.node;
    if (store.count() < this.keysMax || store.sizeOf(key, positionOf(key)) > 0) return false;
    // Only an owner knows whether the key is new. Another node forwards the put.
    return ring.primaries(ring.rangeOfKey(key)).includes(self) && refusal(
      "too-many-keys",
      `Cannot store a new key, as ${self} has reached its limit of ${this.keysMax} keys`,
    );
  }
}
