/**
 * Makes a single call to an address that may not be a member's, or not a node's at all. It is for
 * the methods of `POST /rpc` that need no envelope. Members call each other over `PeerLink`s.
 *
 * The caller waits for the name lookup, and for a limited time at each later step. A call that has
 * timed out continues in the background. If its answer still comes, the link is just slow, and the
 * next call waits longer.
 */
import { plainMessage } from "./attachments.ts";
import {
  type Greeting,
  parseEnvelope,
  refuseEnvelope,
  refuseIntroduction,
  RpcCode,
} from "./messages.ts";
import { RpcSession, type SessionOptions } from "./session.ts";
import { isObject } from "../codec/guards.ts";

/** The time limit for each step of a call. Twice the duration of the last call is added to it. */
const STEP_MS = 5_000;
/** How long a call continues in the background after it has timed out. */
const LATE_MS = 60_000;

/** For each URL, how long its last answered call took, without the name lookup, in ms. */
const lastCalls = new Map<string, number>();
/** The URLs that have a timed-out call still running. Each URL has at most one such call. */
const late = new Set<string>();

interface OneShotCallOptions extends Pick<SessionOptions, "envelope" | "validateEnvelope"> {
  readonly secret: string | null;
  /** Certificates to trust in addition to the system's, as PEM text. */
  readonly ca?: string | undefined;
  /**
   * A fixed time limit for the whole call, for a caller that can do without the answer. Such a call
   * does not continue in the background.
   */
  readonly timeoutMs?: number;
  /** The time limit for each step, if it should differ from {@link STEP_MS}. */
  readonly stepMs?: number;
  readonly params?: object;
}

/** The error of a failed one-shot call. Its message is worded to follow "Cannot …: ". */
export class OneShotCallError extends Error {
  override name = "OneShotCallError";

  /**
   * `isRefusal` is true if asking again will not help: the node has refused, its certificate is not
   * trusted, or the server is not a node. It is false if nobody answered, or if the node is
   * starting or stopping. `data` is the unchecked `data` of the node's JSON-RPC error.
   */
  constructor(
    message: string,
    readonly isRefusal: boolean,
    readonly data?: unknown,
  ) {
    super(message);
  }
}

/**
 * Calls `method` at the URL, and returns its result. Throws {@link OneShotCallError} on failure.
 */
export async function askNode(
  url: string,
  method: "initial-config" | "identify" | "call-back" | "ping",
  options: OneShotCallOptions,
): Promise<Record<string, unknown>> {
  const call = JSON.stringify({ jsonrpc: "2.0", id: 1, method, params: options.params });
  return resultIn(await answerTo(call, url, options));
}

/**
 * Exchanges introductions with the node at the URL, as at the start of a stream. Returns the reason
 * to refuse that node, or null. Throws {@link OneShotCallError} on failure.
 */
export async function greetNode(
  url: string,
  own: Greeting,
  options: OneShotCallOptions,
): Promise<string | null> {
  let theirs: unknown;
  const validateEnvelope = (header: string | undefined): null => {
    theirs = parseEnvelope(header);
    return null;
  };
  await askNode(url, "ping", { ...options, envelope: JSON.stringify(own), validateEnvelope });
  return refuseEnvelope(theirs, own.cluster)?.message ?? refuseIntroduction(theirs as Greeting);
}

/** Returns how long the last call to this URL took, without its name lookup; 0 if unanswered. */
export function lastCallMs(url: string): number {
  return lastCalls.get(url) ?? 0;
}

function answerTo(call: string, url: string, options: OneShotCallOptions): Promise<string> {
  const { timeoutMs, stepMs = STEP_MS } = options;
  const limitMs = timeoutMs ?? Math.round(stepMs + 2 * lastCallMs(url));
  const { promise, resolve, reject } = Promise.withResolvers<string>();
  let isLate = false;
  const session: RpcSession = new RpcSession(
    { ...options, url },
    {
      onWritable: () => session.write([plainMessage(call)]),
      onMessage: ({ text }) => {
        lastCalls.set(url, performance.now() - session.startedAt - session.steps.lookupMs);
        resolve(text);
        session.drop("done");
      },
      onClosing: () => {},
      onEnd: (reason) => {
        clearTimeout(timer);
        if (isLate) late.delete(url);
        reject(new OneShotCallError(reason, session.wasRefused));
      },
    },
  );
  const check = (): void => {
    const leftMs = timeoutMs === undefined ? limitMs - session.steps.waitedMs : 0;
    if (leftMs > 0) {
      timer = setTimeout(check, leftMs);
      return;
    }
    // Do not change the end of this text: a joining node matches on it (`process/join.ts`).
    const reason = `waiting for the ${session.steps.current}: no answer within ${limitMs} ms`;
    reject(new OneShotCallError(reason, false));
    if (timeoutMs === undefined) lastCalls.delete(url);
    if (timeoutMs !== undefined || late.has(url)) return session.drop(reason);
    isLate = true;
    late.add(url);
    timer = setTimeout(() => session.drop(reason), LATE_MS);
  };
  let timer = setTimeout(check, limitMs);
  return promise;
}

function resultIn(answer: string): Record<string, unknown> {
  let json: unknown;
  try {
    json = JSON.parse(answer);
  } catch {
    throw new OneShotCallError("the answer is not JSON", true);
  }
  const { result, error } = isObject(json) ? json : {};
  if (isObject(error)) {
    const message = String(error["message"]).slice(0, 500);
    const { code, data } = error;
    throw new OneShotCallError(message, code !== RpcCode.overloaded, data);
  }
  if (!isObject(result)) throw new OneShotCallError("the answer has no result", true);
  return result;
}
