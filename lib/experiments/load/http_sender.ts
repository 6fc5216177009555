/** Sends the operations of a load to any HTTP server that takes PUT and GET. */
import { attemptHttp, type NodeRequest } from "../../client/http.ts";
import { readRefusal } from "../../client/results.ts";
import { modified, textOfValue } from "../workload/values.ts";
import type { EndedOperation } from "../workload/wall_clock_load.ts";
import type { SendOperation } from "./store_sender.ts";

/** Stands for the key in a URL. */
export const KEY_PLACE = "{key}";

/** The URL of a key: in the place of `{key}`, or after the URL and a slash. */
export function urlOfKey(url: string, key: string): string {
  const encoded = encodeURIComponent(key);
  return url.includes(KEY_PLACE)
    ? url.replaceAll(KEY_PLACE, encoded)
    : `${url.replace(/\/+$/, "")}/${encoded}`;
}

/** The servers are asked in turn, and no request is repeated. */
export function httpSender(
  urls: readonly string[],
  timeoutMs: number,
  fetchFrom: typeof fetch = fetch,
): SendOperation {
  let next = 0;
  const ask = async (method: "GET" | "PUT", key: string, body?: Uint8Array): Promise<Answered> => {
    const url = urlOfKey(urls[next++ % urls.length] as string, key);
    const isPut = method === "PUT";
    const request: NodeRequest = {
      method,
      url,
      timeoutMs,
      ...(isPut ? { body, headers: { "content-type": "application/octet-stream" } } : {}),
      // The body then goes with its length. Many servers refuse a PUT without one.
      isIdempotent: true,
    };
    const answer = await attemptHttp(fetchFrom, request);
    if (
      "response" in answer && (answer.response.ok || (!isPut && answer.response.status === 404))
    ) {
      const { response } = answer;
      const ended = response.ok ? { outcome: "ok" } as const : ABSENT;
      return { ended, response };
    }
    const { error, definite } = "response" in answer ? await readRefusal(answer.response) : answer;
    const { code, message, status } = error;
    // Other servers do not say what they have done, so their 4xx counts as a refusal.
    const isRefused = definite || (status !== null && status >= 400 && status < 500);
    return { ended: { outcome: isRefused || !isPut ? "failed" : "indeterminate", code, message } };
  };
  return async (operation, key, value) => {
    if (operation === "put" || operation === "insert") return (await ask("PUT", key, value)).ended;
    const { ended, response } = await ask("GET", key);
    if (operation === "get" || response === undefined) return ended;
    const texts = response.ok ? [textOfValue(await response.bytes())] : [];
    const changed = modified(texts, textOfValue(value));
    return (await ask("PUT", key, new TextEncoder().encode(changed))).ended;
  };
}

const ABSENT: EndedOperation = { outcome: "ok", code: "absent" };

interface Answered {
  readonly ended: EndedOperation;
  /** Of a success, or of a get that found no value. */
  readonly response?: Response;
}
