/**
 * Counts a node's calls to its peers and their bytes, by method, without the overhead of HTTP/2.
 * Every message between nodes belongs to exactly one node's call, so the sum over all nodes is the
 * cluster's total.
 */
import type { PeerRequest } from "../../lib/dynamo/types/peer_messages.ts";
import { bytesOf, type Message } from "./attachments.ts";

/** The name under which traffic is counted: a method, plus the purpose for background calls. */
type TrafficName = PeerRequest["method"] | `${PeerRequest["method"]}/${string}`;

export interface MethodTraffic {
  calls: number;
  sentBytes: number;
  receivedBytes: number;
}

export class RpcTraffic {
  private readonly byName = new Map<TrafficName, MethodTraffic>();

  /**
   * Counts a sent call. Returns its method's counters, to which the caller adds the reply's bytes.
   */
  sent(request: PeerRequest, message: Message): MethodTraffic {
    const name = nameOf(request);
    let traffic = this.byName.get(name);
    if (traffic === undefined) {
      traffic = { calls: 0, sentBytes: 0, receivedBytes: 0 };
      this.byName.set(name, traffic);
    }
    traffic.calls++;
    traffic.sentBytes += bytesOf(message);
    return traffic;
  }

  get methods(): Record<string, MethodTraffic> {
    return Object.fromEntries(this.byName);
  }
}

function nameOf(request: PeerRequest): TrafficName {
  if (!("purpose" in request) || request.purpose === undefined) return request.method;
  return request.purpose === "replicate" ? request.method : `${request.method}/${request.purpose}`;
}
