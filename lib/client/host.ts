/**
 * What a client needs from its runtime: a clock, the network and unique ids. The simulator supplies
 * virtual ones. So the client must get these only from its host, and otherwise wait only for
 * promises.
 */
import {
  exchange,
  type Fetch,
  fetchTransport,
  MAY_RESEND,
  type NodeRequest,
  startTimer,
  type Transport,
} from "./http.ts";
import type { Refusal, Reply } from "./results.ts";

export type { Reply } from "./results.ts";

export interface ClientHost {
  nowMs(): number;
  /**
   * Starts a timer, and returns a function that cancels it. `isDeadline` is true if the timer only
   * limits another wait, which lets a simulated run see that the program is otherwise idle.
   */
  after(ms: number, callback: () => void, isDeadline?: boolean): () => void;
  /** Sends one request, within `request.timeoutMs` and `request.signal`. Failures are returned. */
  send(request: NodeRequest): Promise<{ readonly reply: Reply } | Refusal>;
  /** Returns an id that no other writer of a set or counter has. */
  newWriterId(): string;
  /** Reports a warning to the simulated run, which keeps the first of each kind. Absent if real. */
  warn?(kind: string, text: string): void;
  /** True if `send` may silently deliver a request twice and return only the second answer. */
  readonly mayResend?: boolean;
}

const ID_BYTES = 12;

/**
 * Returns a host with the real clock and network. The global `fetch` is looked up at each request,
 * because tests may replace it.
 */
export function realHost(given?: Fetch, builtIn?: Transport): ClientHost {
  const transport = builtIn ?? fetchTransport((url, init) => (given ?? fetch)(url, init));
  return {
    nowMs: () => performance.now(),
    after: startTimer,
    send: (request) => exchange(transport, request),
    newWriterId: () => crypto.getRandomValues(new Uint8Array(ID_BYTES)).toBase64(),
    mayResend: MAY_RESEND,
  };
}
