/**
 * Decides which connections of a stopping node get GOAWAY before the node exits. Deno sends that
 * frame only from `shutdown`, and these connections must not be shut down early:
 *
 * - **HTTP/1.1.** Deno closes an idle connection at once, although a write may be on its way.
 * - **Those of peers**, and **any while a proxy stands at the node's own URL**. Such a proxy has no
 *   other node to go to. While it keeps a connection, it passes the node's definite refusals on.
 *   Without one, it answers with an error of its own, which leaves a write indeterminate.
 */

/** Follows one connection. `onRequest` and `onStop` return true if it is due for GOAWAY. */
interface ConnectionWatch {
  /** True if the connection would get GOAWAY at a stop. */
  takesGoAway(): boolean;
  onRequest(headers: Pick<Headers, "has">): boolean;
  onStop(): boolean;
}

export class GoAwayRule {
  /** True once a peer's stream has shared a connection, which only a proxy does. */
  private isBehindProxy = false;

  /** `peerHeader` names a header that only the streams of peers have. */
  constructor(private readonly peerHeader: string) {}

  watch(): ConnectionWatch {
    let requests = 0;
    let hasPeer = false;
    let isHttp2 = false;
    /** The number of requests that had come before the stop; null until the stop. */
    let requestsAtStop: number | null = null;
    const takesGoAway = (): boolean => isHttp2 && !hasPeer && !this.isBehindProxy;
    return {
      takesGoAway,
      onRequest: (headers) => {
        requests++;
        hasPeer ||= headers.has(this.peerHeader);
        this.isBehindProxy ||= hasPeer && requests > 1;
        // Deno does not name the protocol. Only HTTP/2 does without Host, but HAProxy may send it.
        // And only HTTP/2 brings two requests to a stopping node, whose answers close HTTP/1.1.
        isHttp2 ||= !headers.has("host") || requests > (requestsAtStop ?? Infinity) + 1;
        return requestsAtStop !== null && takesGoAway();
      },
      onStop: () => {
        requestsAtStop = requests;
        return takesGoAway();
      },
    };
  }
}
