/**
 * Requests to the JSON routes of a node, typed by `lib/node_api`. Reads and writes of keys use
 * `client.ts`. Programs outside a node use `ClusterClient`, which is built on this file.
 */
import { isPlanOutdated } from "../dynamo/membership/act_refusals.ts";
import type { NodeId } from "../dynamo/types/ids.ts";
import type { MembershipAct } from "../dynamo/types/membership_plan.ts";
import type { NodeApi } from "../node_api/routes.ts";
import { attemptHttp, type Fetch, type NodeRequest } from "./http.ts";
import { readRefusal, type Refusal } from "./results.ts";

/** What a request to a route may have. `key` takes the place of `{key}` in the route's path. */
export interface Question<R extends keyof NodeApi> {
  readonly key?: R extends `${string}{key}` ? string : never;
  readonly query?: NodeApi[R] extends { query: infer Query } ? Query : never;
  readonly body?: NodeApi[R] extends { body: infer Body } ? Body : never;
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal | undefined;
}

export type ActName = MembershipAct["kind"];

/** The properties of a membership change. Which are needed depends on its kind. */
export interface PlanFields {
  readonly node?: NodeId | undefined;
  readonly url?: string | undefined;
  readonly weight?: number | undefined;
  readonly zone?: string | undefined;
  /** Removes a dead node even if it is the last owner of some ranges, which are then lost. */
  readonly force?: boolean | undefined;
}

/** The least time for a membership change: a plan examines every range, and a commit waits for a disk. */
export const CHANGE_TIMEOUT_MS = 15_000;
/** Other changes can be committed between a plan and its commit, so there may be several plans. */
const PLANS_MAX = 10;

/** The node answered with an error (RFC 9457), or not at all. The message is for a person. */
export class NodeError extends Error {
  override name = "NodeError";
  /** Null if there was no answer. */
  readonly status: number | null;
  /** As in `RequestError`. */
  readonly code: string;
  /** The request certainly had no effect. */
  readonly definite: boolean;

  constructor({ error, definite }: Refusal) {
    super(error.message);
    this.status = error.status;
    this.code = error.code;
    this.definite = definite;
  }
}

/** Asks the node at `base`. Throws {@link NodeError} unless it answers with a success and JSON. */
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
    // A second commit would be refused although the first was made. All else may be repeated.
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
 * Tries `/kv` with this `secret`, or with none: `token` if the node demands another, and null if it does
 * not say. A node of any release checks the token first: before it finds that it is not ready, or
 * that the key is missing.
 */
export async function tryKvAccess(
  base: string,
  request: Pick<NodeRequest, "timeoutMs" | "secret">,
  fetchFrom: Fetch,
): Promise<"token" | "open" | null> {
  const answer = await attemptHttp(fetchFrom, { ...request, method: "GET", url: `${base}/kv/` });
  if (!("response" in answer)) return null;
  const { code, status } = (await readRefusal(answer.response)).error;
  return status === 401 ? "token" : status === 400 || code === "not-ready" ? "open" : null;
}

/** Calls `planAndCommit`, and again as long as the membership changes between plan and commit. */
export async function whilePlansAreOutdated<T>(planAndCommit: () => Promise<T>): Promise<T> {
  for (let plans = 1;; plans++) {
    try {
      return await planAndCommit();
    } catch (error) {
      if (plans >= PLANS_MAX || !isPlanOutdated(error as { code: string })) throw error;
    }
  }
}
