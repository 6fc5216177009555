/** The error of a failed operation on a cluster, with a message that is written for an operator. */
import type { NodeError } from "../../lib/client/node_requests.ts";

export class ClusterError extends Error {
  override name = "ClusterError";

  /**
   * `request` is the failed request behind the error, if there is one. `kind` is one of:
   *
   * - `refused`: the input is wrong, so nothing was done.
   * - `unfit`: the state of the cluster or of a node does not allow the operation.
   * - `failed`: the operation was tried, and may have been done in part.
   */
  constructor(
    readonly kind: "refused" | "unfit" | "failed",
    message: string,
    readonly request?: NodeError,
  ) {
    super(message);
  }

  /**
   * The error code from the node's answer, or of the network failure. Empty if no request is behind
   * this error.
   */
  get code(): string {
    return this.request?.code ?? "";
  }

  /**
   * True if a node has rejected the request with a 4xx status, and so has not acted on it. After
   * any other failure it may have acted.
   */
  get isRefusal(): boolean {
    return Math.floor((this.request?.status ?? 0) / 100) === 4;
  }
}

/**
 * A handler for `catch` that returns a {@link ClusterError} as a value, and rethrows any other
 * error.
 */
export function asFailure(error: unknown): ClusterError {
  if (error instanceof ClusterError) return error;
  throw error;
}

/**
 * Turns a failed request to `url` into an error that explains the cause. The message names the node
 * by `id` if that is given.
 */
export function explain(error: NodeError, url: string, id?: string): ClusterError {
  const { code, status } = error;
  const detail = error.message.replace(`${url}: `, "").slice(0, 1_000);
  const as = (kind: ClusterError["kind"], text: string) =>
    new ClusterError(kind, `${id === undefined ? url : `Node ${id}`}${text}`, error);
  if (code === "timed-out") return as("failed", detail.replace(url, ""));
  if (code === "unauthorized") {
    return as("refused", " refuses the secret: it is not this cluster's");
  }
  if (code === "bad-answer") return as("refused", " is not a Dynamo node: its answer is not JSON");
  if (code.startsWith("http-")) {
    return (status ?? 0) >= 500
      ? as(
        "failed",
        ` answers HTTP ${status}: it is not a Dynamo node, or a proxy whose node is down`,
      )
      : as("refused", ` is not a Dynamo node: it answers HTTP ${status}`);
  }
  if (status !== null) {
    const text = `${id === undefined ? " answers" : ""}: ${detail}`;
    if (status === 400) return as("refused", text);
    return as(status < 500 ? "unfit" : "failed", text);
  }
  if (/ECONNREFUSED|connection refused/i.test(detail)) {
    return as("failed", " is down: the connection was refused");
  }
  if (/ENOTFOUND|EAI_AGAIN/.test(detail)) {
    return as("failed", " is unreachable: its name is not known");
  }
  if (/certificate (has expired|is not yet valid)/.test(detail)) {
    return as("refused", ` is not trusted: its ${detail}. Renew it, or check this machine's clock`);
  }
  if (/certificate|issuer|altnames/i.test(detail)) {
    const advice = "check the host name and --ca";
    return as("refused", ` has a certificate that is not trusted (${detail}): ${advice}`);
  }
  if (/InvalidContentType|corrupt message|wrong version number/i.test(detail)) {
    return as("refused", " does not speak TLS: try http://");
  }
  const isPlain = url.startsWith("http:") && /Parse Error|hang up|ECONNRESET/i.test(detail);
  return as(
    "failed",
    ` is unreachable: ${detail}${isPlain ? ". If it uses TLS, try https://" : ""}`,
  );
}
