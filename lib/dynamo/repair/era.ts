/**
 * Stamps requests with an era, so that a receiver can tell when the record in a put, or its own
 * disk, is too old: see "Reaping tombstones" in docs/design.md.
 */
import type { RequestOf } from "../types/peer_messages.ts";

type Dated = RequestOf<"replica.put" | "boot.check">;

/**
 * Returns the request with `era`, the cluster's counter for reaping tombstones, added. For a put,
 * pass the era in which the work that read the record began. For a `boot.check`, pass the era that
 * the node has saved. Era 0, the default, is left out.
 */
export function withEra<R extends Dated>(request: R, era = 0): R {
  return era === 0 ? request : { ...request, era };
}
