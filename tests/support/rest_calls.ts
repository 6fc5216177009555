/** Helpers that call a node's REST API, and read each response's whole body. */
import assert from "node:assert/strict";

/** A node in a key's preference list. */
export interface Placed {
  readonly id: string;
  readonly url: string;
  readonly primary: boolean;
}

/** The fields of all kinds of response bodies. Each response has only some of them. */
export interface Body {
  readonly key: string;
  readonly context: string;
  readonly coordinator: string;
  readonly acks: readonly string[];
  readonly hints: readonly { readonly holder: string; readonly for: string }[];
  readonly siblings: readonly { readonly value: string }[];
  readonly hash: string;
  readonly partition: number;
  readonly preferenceList: readonly Placed[];
  readonly ringVersion: string;
  readonly type: string;
  readonly title: string;
  readonly status: number;
  readonly detail: string;
  readonly needed: number;
  readonly got: number;
  readonly definite: boolean;
  readonly id: number;
  readonly result: unknown;
}

interface RestResponse {
  readonly status: number;
  readonly headers: Headers;
  readonly bytes: Uint8Array<ArrayBuffer>;
  readonly text: string;
  /** The body, parsed as JSON. Reading this throws if the body is not JSON. */
  readonly json: Body;
}

async function readResponse(response: Response): Promise<RestResponse> {
  const bytes = new Uint8Array(await response.arrayBuffer());
  const text = new TextDecoder().decode(bytes);
  const { status, headers } = response;
  return {
    status,
    headers,
    bytes,
    text,
    get json() {
      return JSON.parse(text);
    },
  };
}

function keyUrl(node: string, key: string, query = ""): string {
  return `${node}/kv/${encodeURIComponent(key)}${query === "" ? "" : `?${query}`}`;
}

interface PutOptions {
  readonly context?: string;
  readonly contentType?: string;
  readonly query?: string;
}

export async function put(
  node: string,
  key: string,
  value: BodyInit,
  { context, contentType = "application/octet-stream", query }: PutOptions = {},
): Promise<RestResponse> {
  const headers: Record<string, string> = { "content-type": contentType };
  if (context !== undefined) headers["x-dynamo-context"] = context;
  return await readResponse(
    await fetch(keyUrl(node, key, query), { method: "PUT", body: value, headers }),
  );
}

export async function get(node: string, key: string, query?: string): Promise<RestResponse> {
  return await readResponse(await fetch(keyUrl(node, key, query)));
}

export async function call(url: string, init?: RequestInit): Promise<RestResponse> {
  return await readResponse(await fetch(url, init));
}

/** Returns the context in a response's X-Dynamo-Context header, and asserts that there is one. */
export function contextOf(answer: RestResponse): string {
  const context = answer.headers.get("x-dynamo-context");
  assert.ok(context !== null && context !== "", "the answer must have X-Dynamo-Context");
  return context;
}

/** Asserts a problem+json answer with this status and a matching message. */
export function assertProblem(answer: RestResponse, status: number, message: RegExp): void {
  assert.equal(answer.status, status, answer.text);
  assert.match(answer.headers.get("content-type") ?? "", /^application\/problem\+json/);
  const { type, title, status: statusInBody, detail } = answer.json;
  assert.equal(statusInBody, status);
  assert.equal(typeof type, "string");
  assert.match(`${title}: ${detail}`, message);
}
