/** Estimates a message's size from the bytes of its values. Keys and clocks are not counted. */
import type { PeerReply, PeerRequest } from "../types/peer_messages.ts";
import { base64Bytes, valueBytes } from "./value_bytes.ts";

export function requestBytes(request: PeerRequest): number {
  if (request.method === "replica.put") return valueBytes(request.siblings);
  if (request.method !== "forward" || request.request.method !== "put") return 0;
  return base64Bytes(request.request.value);
}

export function replyBytes(reply: PeerReply): number {
  if (reply.status === "record") return valueBytes(reply.siblings);
  return reply.status === "forwarded" && reply.reply.status === "read"
    ? valueBytes(reply.reply.siblings)
    : 0;
}
