/** The benchmark's calls to a node: one in a request to `/kv/{key}`, or many in one to `POST /kv`. */
import { BATCH_PATH, BATCH_TYPE } from "../../lib/node_api/batch_limits.ts";
import { type HttpConnection, httpRequest } from "./http_connection.ts";

/** Keys and values must need no escapes, in a URL or in JSON. */
export interface CallData {
  /** What each call puts; null if the calls are gets. */
  readonly value: string | null;
  /** Puts send their key's context, and leave the new one here. Null: they have none. */
  readonly contexts: Map<string, string> | null;
}

const CONTENT_TYPE = "application/octet-stream";
const FAILURE_CHARACTERS = 300;

/** Resolves with the failure, or with null. */
export async function callAlone(
  connection: HttpConnection,
  key: string,
  { value, contexts }: CallData,
): Promise<string | null> {
  const context = contexts?.get(key);
  const headers = context === undefined ? undefined : { "X-Dynamo-Context": context };
  const body = value === null ? undefined : { contentType: CONTENT_TYPE, text: value };
  const request = httpRequest(body ? "PUT" : "GET", `/kv/${key}`, connection.host, body, headers);
  const { status } = await connection.exchange(request);
  const seen = contexts && connection.header("x-dynamo-context");
  if (seen) contexts.set(key, seen);
  return status === 200 ? null : `${status} ${connection.body().slice(0, FAILURE_CHARACTERS)}`;
}

/** Calls `onAnswer` once for the index of each key, as soon as its line has come. Returns the status. */
export async function callTogether(
  connection: HttpConnection,
  keys: readonly string[],
  { value, contexts }: CallData,
  onAnswer: (index: number, failure: string | null) => void,
): Promise<number> {
  const method = value === null
    ? `"method":"get"`
    : `"method":"put","contentType":"${CONTENT_TYPE}","value":"${value}"`;
  const text = keys.map((key, id) => {
    const context = contexts?.get(key);
    return `{"id":${id},"key":"${key}",${method}${context ? `,"context":"${context}"` : ""}}\n`;
  }).join("");
  const body = { contentType: BATCH_TYPE, text };
  const request = httpRequest("POST", BATCH_PATH, connection.host, body);
  const unanswered = new Set(keys.keys());
  let problem = "the answer has no line for the call";
  const status = await connection.exchangeLines(request, (line) => {
    const [, id, status] = /^\{"id":(\d+),.*?"status":(\d+)/.exec(line) ?? [];
    const index = Number(id);
    if (!unanswered.delete(index)) {
      problem = line.slice(0, FAILURE_CHARACTERS);
      return;
    }
    const seen = contexts && /"context":"([^"]+)/.exec(line)?.[1];
    if (seen) contexts.set(keys[index] as string, seen);
    onAnswer(index, status === "200" ? null : `${status} ${line.slice(0, FAILURE_CHARACTERS)}`);
  });
  for (const index of unanswered) onAnswer(index, `${status} from POST /kv: ${problem}`);
  return status;
}
