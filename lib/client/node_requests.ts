/**
 * Requests to the JSON routes of a node, typed by `lib/node_api`. Keys are read and written with
 * `client.ts` instead. Programs outside a node use `ClusterClient`, which builds on this file.
 */
import { isPlanOutdated } from "../dynamo/membership/act_refusals.ts";
import type { NodeId } from "../dynamo/types/ids.ts";
import type { MembershipAct } from "../dynamo/types/membership_plan.ts";
import type { NodeApi } from "../node_api/routes.ts";
import { attemptHttp, type Fetch, type NodeRequest } from "./http.ts";
import { readRefusal, type Refusal } from "./results.ts";

/** The parameters of a request to a route. `key` replaces `{key}` in the route's path. */
export interface Question<R extends keyof NodeApi> {
  readonly key?: R extends `${string}{key}` ? string : never;
  readonly query?: NodeApi[R] extends { query: infer Query } ? Query : never;
  readonly body?: NodeApi[R] extends { body: infer Body } ? Body : never;
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal | undefined;
}

export type ActName = MembershipAct["kind"];

/** The parameters of a membership change. The kind of change decides which are required. */
export interface PlanFields {
  readonly node?: NodeId | undefined;
  readonly url?: string | undefined;
  readonly weight?: number | undefined;
  readonly zone?: string | undefined;
  /** True to remove or replace a dead node even if that can destroy acknowledged writes. */
  readonly force?: boolean | undefined;
}

/**
 * The shortest timeout for a membership change. A plan examines every range, and a commit waits for
 * a disk.
 */
export const CHANGE_TIMEOUT_MS = 15_000;
/** The most plans for one change. A new plan is needed if another change is committed first. */
const PLANS_MAX = 10;

/** A node answered with an error (RFC 9457), or did not answer. The message is meant for users. */
export class NodeError extends Error {
  override name = "NodeError";
  /** The HTTP status, or null if the node did not answer. */
  readonly status: number | null;
  /** The error's code, such as `not-ready` or `unreachable`, as in `RequestError`. */
  readonly code: string;
  /** True if the request certainly had no effect. */
  readonly definite: boolean;

  constructor({ error, definite }: Refusal) {
    super(error.message);
    this.status = error.status;
    this.code = error.code;
    this.definite = definite;
  }
}

/**
 * Calls a route of the node at `base`, and returns its JSON. Throws {@link NodeError} on failure.
 */
export async function askRoute<R extends keyof NodeApi>(
  base: string,
  route: R,
  { key, query, body, ...rest }: Question<R> & Pick<NodeRequest, "timeoutMs" | "secret">,
  fetchFrom: Fetch = fetch,
): Promise<NodeApi[R]["answer"]> {
  const [method, pattern] = route.split(" ") as [NodeRequest["method"], string];
  const search = new URLSearchParams(query ?? {}).toString();
  const path = pattern.replace("{key}", () => encodeURIComponent(key ?? ""));
  const url = `${base.replace(/\/$/, "")}${path}${search === "" ? "" : `?${search}`}`;
  const answer = await attemptHttp(fetchFrom, {
    ...rest,
    method,
    url,
    // A repeated membership commit would be refused although the first succeeded. Every other route
    // is safe to repeat.
    isIdempotent: !route.startsWith("POST /membership/"),
    ...body && {
      headers: { "content-type": "application/json" },
      body: new TextEncoder().encode(JSON.stringify(body)),
    },
  });
  if (!("response" in answer)) throw new NodeError(answer);
  const { response } = answer;
  if (!response.ok) throw new NodeError(await readRefusal(response));
  try {
    return await response.json();
  } catch (error) {
    const message = `the answer to ${url} is not JSON: ${(error as Error).message}`;
    const { status } = response;
    throw new NodeError({ definite: false, error: { code: "bad-answer", message, status } });
  }
}

/**
 * Tests whether a node's `/kv` accepts this `secret`, or no secret. Returns `open` if it does,
 * `token` if the node demands another token, and null if the answer does not tell. The request
 * names no key, which is enough: a node checks the token before readiness and the key.
 */
export async function tryKvAccess(
  base: string,
  request: Pick<NodeRequest, "timeoutMs" | "secret">,
  fetchFrom: Fetch,
): Promise<"token" | "open" | null> {
  const answer = await attemptHttp(fetchFrom, { ...request, method: "GET", url: `${base}/kv/` });
  if (!("response" in answer)) return null;
  const { code, status } = (await readRefusal(answer.response)).error;
  if (status === 401) return "token";
  return status === 400 || code === "not-ready" ? "open" : null;
}

/** Calls `planAndCommit`, and retries if the membership changed between the plan and its commit. */
export async function whilePlansAreOutdated<T>(planAndCommit: () => Promise<T>): Promise<T> {
  for (let plans = 1;; plans++) {
    try {
      return await planAndCommit();
    } catch (error) {
      if (plans >= PLANS_MAX || !isPlanOutdated(error as { code: string })) throw error;
    }
  }
}
