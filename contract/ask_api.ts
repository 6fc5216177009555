/**
 * Sends requests to the dashboard's JSON API. Problems are returned as values and not thrown, so
 * that a page can show what was refused, and why.
 */
import { commandLine } from "../lib/text/command.ts";
import type { Problem } from "./api.ts";

export type ApiResult<T> =
  | { readonly ok: true; readonly status: number; readonly value: T; readonly node: string | null }
  | { readonly ok: false; readonly problem: Problem; readonly node: string | null };

export type Fetch = (url: string, init?: RequestInit) => Promise<Response>;

export async function askApi<T>(
  fetchFrom: Fetch,
  url: string,
  init: RequestInit = {},
): Promise<ApiResult<T>> {
  let response: Response;
  let text: string;
  try {
    response = await fetchFrom(url, init);
    text = await response.text();
  } catch {
    return {
      ok: false,
      node: null,
      problem: {
        type: "about:blank",
        title: "The dashboard did not answer",
        status: 0,
        detail: `It may have stopped. Start it again with: ${commandLine("start")}`,
      },
    };
  }
  const node = response.headers.get("X-Dynamo-Node");
  const json = parseJson(text);
  const problem = response.headers.get("Content-Type")?.startsWith("application/problem+json");
  if (problem || (!response.ok && response.status !== 300)) {
    const title = `The server answered ${response.status}`;
    return {
      ok: false,
      node,
      problem: { type: "about:blank", title, status: response.status, ...(json as object) },
    };
  }
  return { ok: true, status: response.status, value: json as T, node };
}

/** Returns the `fetch` options for a request with a JSON body. */
export function jsonInit(method: string, body: unknown): RequestInit {
  return { method, headers: { "Content-Type": "application/json" }, body: JSON.stringify(body) };
}

function parseJson(text: string): unknown {
  try {
    return text === "" ? null : JSON.parse(text);
  } catch {
    return null;
  }
}
