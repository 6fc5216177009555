/** Why an operation on a cluster failed, in an operator's words. */
import type { NodeError } from "../../lib/client/node_requests.ts";

export class ClusterError extends Error {
  override name = "ClusterError";

  /**
   * `refused`: the input is wrong, so nothing was done. `unfit`: the state of the cluster or of a node
   * does not allow it. `failed`: it was tried, and may have been done in part. `request` is the failed
   * request behind the error, if there is one.
   */
  constructor(
    readonly kind: "refused" | "unfit" | "failed",
    message: string,
    readonly request?: NodeError,
  ) {
    super(message);
  }

  /** The code of the node's problem document, or of the failure to get one. */
  get code(): string {
    return this.request?.code ?? "";
  }

  /** True if a node has answered that it will not do it. After any other failure it may have done it. */
  get isRefusal(): boolean {
    return Math.floor((this.request?.status ?? 0) / 100) === 4;
  }
}

/** For `catch`: returns a {@link ClusterError} as a value, and throws any other error again. */
export function asFailure(error: unknown): ClusterError {
  if (error instanceof ClusterError) return error;
  throw error;
}

/** Explains why a request to `url` failed. The message calls the node `id` if that is known. */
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
    const kind = status === 400 ? "refused" : status < 500 ? "unfit" : "failed";
    return as(kind, `${id === undefined ? " answers" : ""}: ${detail}`);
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
