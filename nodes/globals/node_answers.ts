/** Turns a simulated node's answer into a full HTTP response, for both `fetch` and sockets. */
import type { NodeRequest } from "../../lib/client/http.ts";
import { BATCH_TYPE } from "../../lib/node_api/batch_limits.ts";
import { CACHE_CONTROL } from "../../lib/node_api/http/answers.ts";
import { indented, isPretty } from "../../lib/node_api/http/pretty.ts";
import type { Sandbox } from "../../lib/own_code/sandbox.ts";

type Fields = Record<string, string>;

export interface Receiver {
  whole(status: number, headers: Fields, bytes: Uint8Array<ArrayBuffer> | undefined): void;
  /** Receives some lines of a batch's answer. The answer can still fail after its first lines. */
  lines(headers: Fields, piece: Uint8Array): void;
  endOfLines(): void;
  fail(code: "ECONNREFUSED" | "ECONNRESET" | "ETIMEDOUT", message: string): void;
}

/** How long the `fetch` of Node.js waits for a response. */
const TIMEOUT_MS = 300_000;
const LINES_HEADERS = { "content-type": BATCH_TYPE, "cache-control": CACHE_CONTROL };

/**
 * Sends a request to a simulated node, and passes the answer to `receiver`. Rejects if the URL
 * addresses no node.
 */
export async function askNode(
  sandbox: Sandbox,
  request: Pick<NodeRequest, "url" | "headers" | "body" | "signal"> & { readonly method: string },
  receiver: Receiver,
): Promise<void> {
  const id = { "x-request-id": request.headers?.["x-request-id"] ?? "simulated" };
  let hasLines = false;
  const onLines = (piece: Uint8Array): void => {
    hasLines = true;
    receiver.lines({ ...LINES_HEADERS, ...id }, piece);
  };
  const answer = await sandbox.send({ ...request, timeoutMs: TIMEOUT_MS, onLines } as NodeRequest);
  if ("error" in answer) {
    const { error: { code, message }, definite } = answer;
    if (code === "timed-out") return receiver.fail("ETIMEDOUT", message);
    return receiver.fail(definite ? "ECONNREFUSED" : "ECONNRESET", message);
  }
  if (hasLines) return receiver.endOfLines();
  const { status, bytes: plain, headers: { all } } = answer.reply;
  if (status === 304) return receiver.whole(status, { ...all, ...id }, undefined);
  const hasBody = request.method !== "HEAD";
  const pretty = hasBody && isPretty(request.url) &&
    await indented(new Response(plain, { headers: all }));
  const bytes = pretty ? new Uint8Array(await pretty.arrayBuffer()) : plain;
  receiver.whole(
    status,
    { ...all, ...id, "content-length": `${bytes.length}` },
    hasBody ? bytes : undefined,
  );
}
