/**
 * Decides whether a write that a peer has forwarded may reach the replica.
 *
 * A duplicate of a write must get the verdict of its original. Otherwise a write could be stored
 * and also be reported as definitely refused.
 */
import { LRUCache } from "lru-cache";
import { type DynamoError, refusal } from "../../lib/dynamo/types/errors.ts";
import type { RequestOf } from "../../lib/dynamo/types/peer_messages.ts";
import type { KeyLimit } from "./key_limit.ts";
import type { Readiness } from "./readiness.ts";

export class ForwardVerdicts {
  /** The verdicts on recent writes, by request id. */
  private readonly verdicts = new LRUCache<string, DynamoError | false>({ max: 8_192 });

  constructor(private readonly node: { readiness: Readiness; keyLimit: KeyLimit }) {}

  /** Returns the error with which to refuse the request, or false if it may proceed. */
  refusalOf({ request, requestId }: RequestOf<"forward">): DynamoError | false {
    if (request.method === "get") return false;
    const known = this.verdicts.get(requestId);
    if (known !== undefined) return known;
    const { readiness, keyLimit } = this.node;
    const why = readiness.whyRefused("writes", request);
    // With this code, the sender tries the next owner.
    const verdict = why === null ? keyLimit.refusalOf(request) : refusal("recovering", why);
    this.verdicts.set(requestId, verdict);
    return verdict;
  }
}
