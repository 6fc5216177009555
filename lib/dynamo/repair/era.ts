/** Marks what is sent with the era in which it was read: see `reaping.ts`. */
import type { RequestOf } from "../types/peer_messages.ts";

type Dated = RequestOf<"replica.put" | "boot.check">;

/** `era`: that of the conversation that read the record, or for a boot check the node's own. */
export function withEra<R extends Dated>(request: R, era = 0): R {
  return era === 0 ? request : { ...request, era };
}
