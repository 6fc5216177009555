/** Puts the client's results into words for the user of `kv`. */
import { ClusterError, explain } from "../../cluster/client/cluster_error.ts";
import type { RequestError } from "../../lib/client/client.ts";
import { NodeError } from "../../lib/client/node_requests.ts";
import { listed } from "../../lib/text/format.ts";

/** The parts of the result of a put or a delete that `kv` looks at. */
export type WriteResult =
  | {
    readonly outcome: "ok";
    readonly found?: boolean;
    readonly siblings?: number;
    readonly rangeLost?: true;
  }
  | { readonly outcome: "failed" | "indeterminate"; readonly error: RequestError };

/** The codes of errors that the user's key, value or flags have caused. */
const BAD_INPUT = ["invalid", "too-large"];

/** Returns why a call has failed, with advice on the flag to change if there is one. */
function reasonOf(error: RequestError): string {
  const { code, status, message, tried } = error;
  if (code === "unauthorized") {
    return "the token is missing or wrong: give the clients' token with --kv-token-file, " +
      "DYNAMO_KV_TOKEN or DYNAMO_KV_TOKEN_FILE";
  }
  const isOfNode = status !== null && !code.startsWith("http-");
  if (isOfNode || tried.length === 0) return message;
  const url = tried.findLast((each) => message.startsWith(each)) ?? tried.at(-1) as string;
  const others = [...new Set(tried)].filter((each) => each !== url);
  return explain(new NodeError({ error, definite: false }), url).message +
    (others.length === 0 ? "" : `. Asking ${listed(others)} failed too`);
}

/** Returns the error that ends the command after a failed call. `what` says what has happened. */
export function failureOf(what: string, error: RequestError): ClusterError {
  const kind = BAD_INPUT.includes(error.code) ? "refused" : "failed";
  return new ClusterError(kind, `${what}: ${reasonOf(error)}`);
}

/** Says what has become of a write that did not succeed, as in "'cart' was not stored". */
export function fateOf(key: string, done: string, outcome: "failed" | "indeterminate"): string {
  return outcome === "failed"
    ? `'${key}' was not ${done}`
    : `the write is indeterminate, so '${key}' may or may not be ${done}`;
}

/** Returns what the user should know about a write that has succeeded; null if it is nothing. */
export function warningOf(key: string, written: WriteResult): string | null {
  if (written.outcome !== "ok") return null;
  if (written.rangeLost) {
    return `the range of '${key}' is lost, so an old value may come back as a sibling`;
  }
  return written.siblings === undefined ? null : `'${key}' has ${written.siblings} siblings`;
}
