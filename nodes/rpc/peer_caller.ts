/** Calls to peers, as a host sees them: `client.ts` makes them, `nodes/faults` may stand in between. */
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import type { PeerReply, PeerRequest } from "../../lib/dynamo/types/peer_messages.ts";
import type { EncodedSiblings } from "../codec/encoded_siblings.ts";

/** Why calls to a member's former address fail. It says nothing about the new one. */
export const ADDRESS_CHANGED = "the address is no longer used";

/** Begins the reason if the peer's certificate is refused, or if the peer does not speak TLS. */
export const TLS_FAILED = "TLS failed: ";

/** Begins the reason if a call's time ran out before a connection opened. The slow step follows. */
export const STILL_CONNECTING = "the peer could not be reached in time: waiting for the ";

/** How a call ended. */
export type CallAnswer =
  | { readonly kind: "reply"; readonly reply: PeerReply }
  | {
    readonly kind: "failed";
    readonly reason: string;
    /** True if the peer certainly did not process the call. */
    readonly undelivered: boolean;
  };

/** A write of a replica may bring its siblings as they were encoded for the disk and other peers. */
export type PutRequest = Extract<PeerRequest, { method: "replica.put" }> & {
  readonly encoded?: EncodedSiblings;
};

/** Sends calls to peers. `answer` is called at most once, and never before `call` returns. */
export interface PeerCaller {
  call(
    to: NodeId,
    request: PeerRequest,
    timeoutMs: number,
    answer: (answer: CallAnswer) => void,
  ): void;
}

/** Fails a call that was not sent, after the caller has returned. */
export function refuseCall(answer: (answer: CallAnswer) => void, reason: string): void {
  queueMicrotask(() => answer({ kind: "failed", reason, undelivered: true }));
}
