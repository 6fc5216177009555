/** Sends the operations of a load test to any HTTP server that accepts PUT and GET. */
import { attemptHttp, type Fetch, type NodeRequest } from "../client/http.ts";
import { readRefusal } from "../client/results.ts";
import { modified, textOfValue } from "../experiments/workload/values.ts";
import type { EndedOperation } from "../experiments/workload/wall_clock_load.ts";
import type { SendOperation } from "./sender.ts";

/** The placeholder in a user's URL that is replaced by the key. */
export const KEY_PLACEHOLDER = "{key}";

/**
 * Returns the URL of a key. The key replaces `{key}` if the URL has that placeholder, and is
 * otherwise appended after a slash.
 */
export function urlOfKey(url: string, key: string): string {
  const encoded = encodeURIComponent(key);
  return url.includes(KEY_PLACEHOLDER)
    ? url.replaceAll(KEY_PLACEHOLDER, encoded)
    : `${url.replace(/\/+$/, "")}/${encoded}`;
}

/**
 * Returns a `fetch` that does not follow redirects. Following one would measure another page, such
 * as a sign-in form, as if it were the store.
 */
export function withoutRedirects(fetchFrom: Fetch): Fetch {
  return (url, init) => fetchFrom(url, { ...init, redirect: "manual" });
}

/**
 * Returns a function that sends operations to the servers in round-robin order. It never retries a
 * request.
 */
export function httpSender(
  urls: readonly string[],
  timeoutMs: number,
  fetchFrom: Fetch = fetch,
  token?: string,
): SendOperation {
  const direct = withoutRedirects(fetchFrom);
  let next = 0;
  const ask = async (
    method: "GET" | "PUT",
    key: string,
    body?: Uint8Array,
  ): Promise<EndedOperation> => {
    const url = urlOfKey(urls[next++ % urls.length] as string, key);
    const isPut = method === "PUT";
    const request: NodeRequest = {
      method,
      url,
      timeoutMs,
      secret: token,
      ...(isPut ? { body, headers: { "content-type": "application/octet-stream" } } : {}),
      // This flag makes the request carry a Content-Length. Many servers refuse a PUT without one.
      isIdempotent: true,
    };
    const answer = await attemptHttp(direct, request);
    if (
      "response" in answer && (answer.response.ok || (!isPut && answer.response.status === 404))
    ) {
      const { response } = answer;
      if (isPut) return { outcome: "ok" };
      return response.ok ? { outcome: "ok", values: [await response.bytes()] } : ABSENT;
    }
    const { error, definite } = "response" in answer ? await readRefusal(answer.response) : answer;
    const { code, status } = error;
    // The redirect's query string is dropped, because that of a sign-in page may hold credentials.
    const location = "response" in answer && answer.response.headers.get("location")?.split("?")[0];
    const message = location ? `${error.message}, a redirect to ${location}` : error.message;
    // A foreign server does not say whether a failed write took effect, so its 3xx and 4xx statuses
    // are taken to mean that it did not.
    const isRefused = definite || (status !== null && status < 500);
    return { outcome: isRefused || !isPut ? "failed" : "indeterminate", code, message };
  };
  return async (operation, key, value) => {
    if (operation === "put" || operation === "insert") return await ask("PUT", key, value);
    const read = await ask("GET", key);
    if (operation === "get" || read.outcome !== "ok") return read;
    const changed = modified((read.values ?? []).map(textOfValue), textOfValue(value));
    const written = await ask("PUT", key, new TextEncoder().encode(changed));
    return written.outcome === "ok" ? read : written;
  };
}

const ABSENT: EndedOperation = { outcome: "ok", code: "absent" };
