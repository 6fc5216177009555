/**
 * The interface by which a host calls peers. `client.ts` implements it; `nodes/faults` wraps it.
 */
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import type { PeerReply, PeerRequest } from "../../lib/dynamo/types/peer_messages.ts";
import type { EncodedSiblings } from "../codec/encoded_siblings.ts";

/** The failure reason of calls to a member's old address. It says nothing about the new address. */
export const ADDRESS_CHANGED = "the address is no longer used";

/** The prefix of a call's failure reason if the peer's certificate is refused or it lacks TLS. */
export const TLS_FAILED = "TLS failed: ";

/** The prefix of the failure reason of a call that timed out while connecting. A step follows. */
export const STILL_CONNECTING = "the peer could not be reached in time: waiting for the ";

/** The result of a call to a peer: its reply, or the reason why the call failed. */
export type CallAnswer =
  | { readonly kind: "reply"; readonly reply: PeerReply }
  | {
    readonly kind: "failed";
    readonly reason: string;
    /** True if the peer certainly did not process the call. */
    readonly undelivered: boolean;
  };

/**
 * A `replica.put` that may carry its siblings' cached encoding, shared with disk and other peers.
 */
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

/**
 * Fails a call that was never sent. The failure is reported in a microtask, never synchronously.
 */
export function refuseCall(answer: (answer: CallAnswer) => void, reason: string): void {
  queueMicrotask(() => answer({ kind: "failed", reason, undelivered: true }));
}
