/**
 * What a client needs from its surroundings: time, the network and ids. The simulator gives it virtual
 * ones, so between two calls of its host a client may wait only for promises.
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
  /** Calls `act` later, and returns what cancels that. `isLimit`: it only bounds another wait. */
  after(ms: number, act: () => void, isLimit?: boolean): () => void;
  /** Never rejects; obeys `request.timeoutMs` and `request.signal`. */
  send(request: NodeRequest): Promise<{ readonly reply: Reply } | Refusal>;
  /** An id that no other writer of a set or counter has. */
  newWriterId(): string;
  /** Adds to the warnings of a simulated run, which keeps only the first of a kind. */
  warn?(kind: string, text: string): void;
  /** `send` may deliver a request twice, and then returns only the second answer. */
  readonly mayResend?: boolean;
}

const ID_BYTES = 12;

/** The real clock and network. The global `fetch` is looked up late, as tests replace it. */
export function realHost(given?: Fetch, builtIn?: Transport): ClientHost {
  const transport = builtIn ?? fetchTransport((url, init) => (given ?? fetch)(url, init));
  return {
    nowMs: () => performance.now(),
    after: startTimer,
    send: (request) => exchange(transport, request),
    newWriterId: () =>
      btoa(String.fromCharCode(...crypto.getRandomValues(new Uint8Array(ID_BYTES)))),
    mayResend: MAY_RESEND,
  };
}
