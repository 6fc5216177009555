/** Lists the kinds of a node's deadlines. `Replica.onTimer` passes each kind to its handler. */
import type { Micros } from "./types/ids.ts";

export type Due =
  /** The next tick of one kind of periodic work. */
  | {
    readonly kind:
      | "gossip"
      | "handoff"
      | "anti-entropy"
      | "scrub"
      | "recovery"
      | "reap"
      | "era"
      | "census"
      | "membership";
  }
  /** The replies to a read are late, so the read may ask replicas that it has held back. */
  | { readonly kind: "read-late"; readonly conversation: number }
  /** The timeout of a single call. If the call is still open, the work that made it times out. */
  | { readonly kind: "call-silent"; readonly conversation: number; readonly call: number }
  /** At `patience`, work that awaits replies may check for silent nodes. At `timeout`, it ends. */
  | {
    readonly kind: "patience" | "timeout";
    readonly conversation: number;
    readonly endsAt: Micros;
  }
  /** The time at which this node forgets the id and the outcome of a write forwarded to it. */
  | { readonly kind: "forget"; readonly requestId: string };
