/**
 * Sends one request of a scenario's client to a real node and turns the answer into an outcome for the
 * history. The scenario's faults may delay, lose or refuse the messages between client and node.
 */
import { attemptHttp } from "../../lib/client/http.ts";
import type { RequestOptions } from "../../lib/dynamo/types/client_messages.ts";
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import { parseDistribution } from "../../lib/random/latency.ts";
import type { SeededRandom } from "../../lib/random/seeded.ts";
import { CLIENTS } from "../../lib/faults/faults.ts";
import type { History, Operation, OperationEnd } from "../../lib/simulation/workload/history.ts";
import type { NodeProcess } from "../launcher/supervised_node.ts";
import type { LinkFaults } from "../../nodes/faults/link_faults.ts";
import { PROBLEM_TYPE_PREFIX } from "../../lib/node_api/problem_kinds.ts";
import { isObject } from "../../nodes/codec/guards.ts";
import { ZoneLatency } from "../../lib/random/zone_latency.ts";
import type { Scenario } from "../../lib/simulation/scenario/scenario.ts";

export type RequestKind = Exclude<Operation["kind"], "list">;

interface ScenarioRequest {
  readonly kind: RequestKind;
  readonly key: string;
  readonly node: NodeId;
  readonly options: RequestOptions;
  /** The value to write. Only a put has one. */
  readonly value?: Uint8Array | undefined;
  /**
   * The causal context that a put or delete sends, as the token that an earlier answer returned.
   */
  readonly token?: string | undefined;
}

/** The result of one HTTP request to a node: its answer, or the way in which it failed. */
export type RestAnswer =
  | { readonly kind: "answer"; readonly status: number; readonly body: unknown }
  /** The node was down: the request certainly did not arrive. */
  | { readonly kind: "refused" }
  /** The connection broke: the request may have arrived. */
  | { readonly kind: "reset" }
  /** No answer came in time. */
  | { readonly kind: "silence" };

export interface RequestSender {
  send(request: ScenarioRequest, patienceMs: number): Promise<RestAnswer>;
}

/** The options that REST accepts for each method. A scenario's options apply to all methods. */
const OPTIONS: Readonly<Record<RequestKind, readonly (keyof RequestOptions)[]>> = {
  get: ["r", "pr", "sloppy", "timeoutMs"],
  put: ["w", "pw", "sloppy", "timeoutMs"],
  delete: ["r", "pr", "w", "pw", "sloppy", "timeoutMs"],
};

const HTTP_METHODS = { get: "GET", put: "PUT", delete: "DELETE" } as const;

/**
 * The fields of a `NodeProcess` that are needed to reach a node, and to tell whether it was down.
 */
export type TargetProcess = Pick<NodeProcess, "url" | "pid" | "exit">;

/**
 * Draws the delay in milliseconds of a message between the clients and a node, in either direction.
 */
type ClientDelays = (from: string, to: string) => number;

export function clientDelays(
  { network, nodes, spares, workload }: Scenario,
  random: SeededRandom,
): ClientDelays {
  const usual = parseDistribution(network.clients);
  const zones = new ZoneLatency(network.zones);
  const zoneOf = new Map([...nodes, ...spares].map(({ id, zone }) => [id, zone]));
  zoneOf.set(CLIENTS, workload.zone);
  return (from, to) => (zones.between(zoneOf.get(from), zoneOf.get(to)) ?? usual).sample(random);
}

/**
 * Sends requests over HTTP. A refused connection counts as proof that nothing arrived only if the
 * node had no process during the whole request. An error message alone is too weak for the history
 * to claim that a write had no effect.
 */
export class RestSender implements RequestSender {
  constructor(
    private readonly processOf: (node: NodeId) => TargetProcess,
    private readonly links: LinkFaults,
    private readonly delayMs: ClientDelays,
  ) {}

  async send(request: ScenarioRequest, patienceMs: number): Promise<RestAnswer> {
    const limit = new AbortController();
    const timer = setTimeout(() => limit.abort(), patienceMs);
    const { node } = request;
    const before = this.processOf(node);
    const wasDown = () => before.pid === null && isSame(before, this.processOf(node));
    const isOver = () => limit.signal.aborted;
    try {
      if (await this.travels(CLIENTS, node, request, limit.signal) === "refused") {
        return { kind: "refused" };
      }
      const answer = await this.attempt(request, patienceMs, limit.signal);
      if (isOver()) return { kind: "silence" };
      if (answer.kind === "refused") return wasDown() ? answer : { kind: "reset" };
      if (answer.kind !== "answer") return answer;
      // If a fault refuses the answer on its way back, only the node would learn of that. The
      // client sees a broken connection.
      const back = await this.travels(node, CLIENTS, answer, limit.signal);
      return back === "refused" ? { kind: "reset" } : answer;
    } catch (error) {
      if (isOver()) return { kind: "silence" };
      throw error;
    } finally {
      clearTimeout(timer);
    }
  }

  /**
   * Passes one message through the scenario's link faults and delays. Resolves when it has arrived
   * or was refused. Rejects when `limit` aborts, which is how a lost message ends.
   */
  private async travels(
    from: string,
    to: string,
    content: unknown,
    limit: AbortSignal,
  ): Promise<"arrived" | "refused"> {
    limit.throwIfAborted();
    const { promise, resolve, reject } = Promise.withResolvers<"arrived" | "refused">();
    limit.addEventListener("abort", () => reject(limit.reason), { once: true });
    this.links.judge(
      { from, to, leg: "other", content },
      {
        deliver: (laterMs) => {
          const ms = laterMs + this.delayMs(from, to);
          if (ms > 0) setTimeout(() => resolve("arrived"), ms);
          else resolve("arrived");
        },
        refuse: () => resolve("refused"),
      },
    );
    return await promise;
  }

  /**
   * Makes the real HTTP request. Here `refused` only means that no connection was made; the caller
   * decides whether to trust that.
   */
  private async attempt(
    request: ScenarioRequest,
    timeoutMs: number,
    signal: AbortSignal,
  ): Promise<RestAnswer> {
    const { kind, key, node, value, token } = request;
    const headers: Record<string, string> = { accept: "application/json" };
    if (token !== undefined) headers["x-dynamo-context"] = token;
    if (value !== undefined) headers["content-type"] = "text/plain";
    const query = new URLSearchParams();
    for (const name of OPTIONS[kind]) {
      const option = request.options[name];
      if (option !== undefined) query.set(name, `${option}`);
    }
    const path = `/kv/${encodeURIComponent(key)}${query.size === 0 ? "" : `?${query}`}`;
    const answer = await attemptHttp(fetch, {
      method: HTTP_METHODS[kind],
      url: `${this.processOf(node).url}${path}`,
      headers,
      body: kind === "get" ? undefined : value,
      timeoutMs,
      signal,
    });
    if (!("response" in answer)) {
      if (answer.error.code === "timed-out") return { kind: "silence" };
      return { kind: answer.definite ? "refused" : "reset" };
    }
    const { response } = answer;
    try {
      return { kind: "answer", status: response.status, body: await response.json() };
    } catch {
      // A node always answers in JSON, so an unreadable body is treated as a broken connection with
      // an unknown outcome.
      return { kind: "reset" };
    }
  }
}

/**
 * True if the node has had no process since `before`. A process that started and ended in between
 * would have left a new `exit`.
 */
function isSame(before: TargetProcess, now: TargetProcess): boolean {
  return now.pid === null && now.exit?.pid === before.exit?.pid;
}

/** The causal context that an answer gave a client, and the ids of the writes that it covers. */
export interface SeenContext {
  readonly token: string;
  readonly sources: readonly number[];
}

/**
 * Converts a node's answer to the operation's outcome for the history. `seen` is the context that
 * the client received, or null.
 */
export function outcomeOf(
  operation: Operation,
  answer: RestAnswer,
  history: History,
): { readonly end: Omit<OperationEnd, "endedAt">; readonly seen: SeenContext | null } {
  const unsure = operation.kind === "get" ? "failed" : "indeterminate";
  switch (answer.kind) {
    case "silence":
      return { end: { outcome: unsure, reason: "no answer" }, seen: null };
    case "refused":
      return { end: { outcome: "failed", reason: "refused" }, seen: null };
    case "reset":
      return { end: { outcome: unsure, reason: "reset" }, seen: null };
  }
  const { status } = answer;
  const body = isObject(answer.body) ? answer.body as Record<string, unknown> : {};
  const isAbsent = operation.kind === "get" && status === 404;
  if (status !== 200 && status !== 300 && !isAbsent) {
    const reason = String(body["type"] ?? status).replace(PROBLEM_TYPE_PREFIX, "");
    return {
      end: { outcome: body["definite"] === true ? "failed" : unsure, reason },
      seen: null,
    };
  }
  const token = typeof body["context"] === "string" ? body["context"] : null;
  const coordinator = typeof body["coordinator"] === "string" ? body["coordinator"] : null;
  if (operation.kind !== "get") {
    const acks = listOf(body["acks"]).map(String);
    const hints = listOf(body["hints"]) as { readonly holder: NodeId; readonly for: NodeId }[];
    const seen = token === null ? null : { token, sources: [operation.id] };
    return { end: { outcome: "ok", coordinator, acks, hints }, seen };
  }
  const { returned, foreign } = writersOf(listOf(body["siblings"]), history);
  const acks = listOf(body["replicas"]).map((each) => each as Record<string, unknown>)
    .filter((each) => each["outcome"] === "answered").map((each) => String(each["node"]));
  const seen = token === null ? null : { token, sources: returned };
  return { end: { outcome: "ok", returned, foreign, coordinator, acks }, seen };
}

/**
 * Maps the siblings of a read to the ids of the writes that stored them. `foreign` lists the values
 * that no write explains.
 */
function writersOf(siblings: readonly unknown[], history: History) {
  const returned: number[] = [];
  const foreign: string[] = [];
  for (const sibling of siblings) {
    const value = valueOf(sibling as ShownValue);
    const writer = value === null ? undefined : history.writerOf(value);
    if (writer !== undefined) returned.push(writer);
    else foreign.push(value ?? "a tombstone");
  }
  return { returned, foreign };
}

/** A value as the REST API shows it: as text if it is UTF-8, otherwise in base64. */
export interface ShownValue {
  readonly value?: string;
  readonly valueBase64?: string;
  readonly deleted?: true;
}

/** Returns the value in base64, or null for a tombstone. */
export function valueOf({ value, valueBase64, deleted }: ShownValue): string | null {
  if (deleted === true) return null;
  return valueBase64 ?? new TextEncoder().encode(value ?? "").toBase64();
}

function listOf(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : [];
}
