import type { Version } from "../dynamo/versions/versions.ts";
import type { BatchLimiter } from "../node_api/http/batch_runs.ts";

/** The state that all clients of one run share. One client may use a context that another read. */
export class SharedClientState {
  /** The value of each put, by operation id. The nodes store only that id, for the checkers. */
  readonly values = new Map<number, Pick<Version, "value" | "contentType">>();
  /**
   * The token for each pair of key and context. Equal contexts get equal tokens, as on real nodes.
   */
  readonly tokens = new Map<string, string>();
  /** For each context token, its key and the start time of the last request that returned it. */
  readonly contexts = new Map<string, { readonly key: string; readonly atUs: number }>();
  /** The ids of the operations that their callers aborted. The nodes still carry them out. */
  readonly aborted = new Set<number>();
  /** The name of the process that sent each operation, by operation id. */
  readonly senders = new Map<number, string>();
  /** The object that limits the concurrent batch lines of each node, by node id. */
  readonly batchLimiters = new Map<string, BatchLimiter>();
}
