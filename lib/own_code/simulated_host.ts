/**
 * Replaces a client's network and clock in a simulated run. Requests go to simulated nodes, which
 * serve `/kv` as the REST API does. Their only other routes are `/ring`, `/health` and `/ready`.
 */
import type { ClientHost } from "../client/host.ts";
import type { NodeRequest } from "../client/http.ts";
import type { Refusal } from "../client/results.ts";
import { ScenarioError } from "../config/fields.ts";
import type { ClientReply, ErrorReply, ReadReply } from "../dynamo/types/client_messages.ts";
import { VALUE_BYTES_MAX } from "../dynamo/types/config.ts";
import type { ListReply } from "../dynamo/types/listing.ts";
import type { CausalContext } from "../dynamo/versions/versions.ts";
import { DURATION_MS_MAX } from "../faults/faults.ts";
import { allowOf, wrongMethod } from "../node_api/http/allow.ts";
import { type HttpAnswer, jsonAnswer, problemAnswer } from "../node_api/http/answers.ts";
import {
  type Line,
  type LineCall,
  refusalOfBatch,
  splitLines,
} from "../node_api/http/batch_lines.ts";
import { BatchLimiter } from "../node_api/http/batch_runs.ts";
import { type CallSource, keyAnswer, type SealedContext } from "../node_api/http/key_answers.ts";
import {
  CONTEXT_REFUSALS,
  keyOf,
  type KeyQueries,
  keyQueries,
  type KeyRequest,
  KV_PREFIX,
  readKeyRequest,
  type RequestHead,
  tooLarge,
} from "../node_api/http/key_requests.ts";
import { LIST_PATH, listAnswer, readListRequest } from "../node_api/http/listing.ts";
import { putAfter } from "../node_api/http/replace.ts";
import { type Target, TargetError, targetOf } from "../node_api/http/request_target.ts";
import type { SeededRandom } from "../random/seeded.ts";
import type { Operation } from "../simulation/workload/history.ts";
import type { ScriptedOperation } from "../simulation/workload/workload_plan.ts";
import { textIn } from "../text/bytes.ts";
import type { LiveRun, Wait } from "./live_run.ts";
import type { SharedClientState } from "./shared_client_state.ts";
import {
  aborted,
  connectionFailed,
  replyOf,
  type SimulatedAnswer,
  timedOut,
} from "./simulated_answers.ts";
import { type OnAnswer, sendBatch, SERVED } from "./simulated_batch.ts";

/** The duration of a request that never reaches the protocol core, such as `GET /ring`. */
const ROUND_TRIP_MS = 1;
const METHODS: Readonly<Record<string, "get" | "put" | "delete">> = {
  GET: "get",
  HEAD: "get",
  PUT: "put",
  DELETE: "delete",
};
/** The scripted operation for each method: the first without a context, the second with one. */
const ACTS = {
  get: ["get", "get"],
  put: ["put", "put-with-context"],
  delete: ["delete-blind", "delete"],
} as const;

/** Returns a node's URL, the same in every run. No name server resolves `.invalid` (RFC 6761). */
export function urlOf(id: string): string {
  return `http://${id.toLowerCase()}.invalid`;
}

/** Returns the id of the node that a URL addresses, or undefined if it addresses no node. */
export function nodeOf({ ids }: LiveRun, url: string): string | undefined {
  return ids.find((id) => url.startsWith(`${urlOf(id)}/`) || url.startsWith(`${id}/`));
}

export class SimulatedHost implements ClientHost {
  private readonly client: number;
  private readonly queries: KeyQueries;
  /** For each context token, the start time of this client's last request that returned it. */
  private readonly returnedAt = new Map<string, number>();

  constructor(
    private readonly live: LiveRun,
    private readonly shared: SharedClientState,
    private readonly random: SeededRandom,
  ) {
    this.client = live.newClient();
    this.queries = keyQueries(live.scenario.config);
  }

  nowMs(): number {
    return this.live.world.now / 1_000;
  }

  after(ms: number, callback: () => void, isDeadline = false): () => void {
    return this.live.after(ms, callback, isDeadline).cancel;
  }

  newWriterId(): string {
    return [0, 1, 2].map(() => this.random.uint32().toString(36)).join("-");
  }

  warn(kind: string, text: string): void {
    this.live.warnings.add("unknown-option", text, kind);
  }

  /**
   * Sends a request to the node that its URL names, by id or by host. Rejects for other addresses.
   */
  send(request: NodeRequest): Promise<SimulatedAnswer> {
    const { signal, url } = request;
    return new Promise((resolve) => {
      const target = targetOf(isUrl(url) ? url : `//${url}`);
      const node = this.nodeAt(url, target);
      if (signal?.aborted) {
        this.after(0, () => resolve(aborted(true)));
        return;
      }
      const onAbort = (): void => {
        wait.keepAlive(false);
        resolve(aborted(false));
      };
      const wait = this.begin(request, node, target, (answer) => {
        signal?.removeEventListener("abort", onAbort);
        resolve("error" in answer ? answer : replyOf(answer));
      });
      signal?.addEventListener("abort", onAbort);
    });
  }

  private nodeAt(url: string, { authority }: Target): string {
    const { scenario: { seed }, warnings } = this.live;
    const found = nodeOf(this.live, url);
    if (found !== undefined) return found;
    const why =
      `Seed ${seed} cannot reach ${url}: a simulated run has no network but cluster.urls ` +
      "and the servers that listen inside it, without TLS. Give your code a mock of that service";
    // Warn as well as throw, because the application may catch the error and hide it.
    warnings.add("unreachable-address", why, authority);
    throw new Error(why);
  }

  private begin(
    request: NodeRequest,
    node: string,
    target: Target,
    end: OnAnswer,
  ): Pick<Wait, "keepAlive"> {
    return this.answerEarly(request, node, end, () => {
      if (target.path.startsWith(KV_PREFIX)) return this.sendForKey(request, node, target, end);
      if (target.path !== LIST_PATH) return this.describe(request, node, target.path);
      return request.method === "POST"
        ? this.sendForBatch(request, node, target, end)
        : this.sendForListing(request, node, target, end);
    });
  }

  /**
   * Calls `send`, and handles the case in which it answers or refuses the request without asking
   * the protocol core. Such an early answer still arrives only if the node is up and not paused.
   */
  private answerEarly<Sent extends Pick<Wait, "keepAlive">>(
    request: NodeRequest,
    node: string,
    end: OnAnswer,
    send: () => HttpAnswer | Sent,
  ): Sent | Wait {
    const { live } = this;
    let early: HttpAnswer;
    try {
      const sent = send();
      if (!("status" in sent)) return sent;
      early = sent;
    } catch (error) {
      if (!(error instanceof TargetError || error instanceof ScenarioError)) throw error;
      early = problemAnswer("invalid", error.message);
    }
    const { isUp, isPaused } = live.world.machine(live.world.indexOf(node));
    const wait = isUp && isPaused
      ? live.after(request.timeoutMs, () => end(timedOut(node, request.timeoutMs)))
      : live.after(ROUND_TRIP_MS, () => end(isUp ? early : connectionFailed(node, "refused")));
    // A client's background requests do not keep the run alive: the program never awaits them.
    wait.keepAlive(request.isBackground !== true);
    return wait;
  }

  private sendForKey(
    request: NodeRequest,
    node: string,
    target: Target,
    end: OnAnswer,
  ): HttpAnswer | Wait {
    const method = METHODS[request.method];
    if (method === undefined) {
      keyOf(target);
      return notAllowed(request, ["GET", "PUT", "DELETE"]);
    }
    const head = headOf(request);
    const asked = readKeyRequest(method, head, target, this.queries);
    if ("status" in asked) return asked;
    const value = Uint8Array.from(method === "put" ? request.body ?? [] : []);
    return this.sendCall(request, node, head, { ...asked, value }, end);
  }

  private sendForBatch(
    request: NodeRequest,
    node: string,
    target: Target,
    end: OnAnswer,
  ): HttpAnswer | Pick<Wait, "keepAlive"> {
    const { live, shared, queries } = this;
    const { world } = live;
    const { config } = live.scenario;
    const { batchLimiters } = shared;
    const { body = new Uint8Array() } = request;
    const refusal = refusalOfBatch(headOf(request), target);
    const lines = splitLines(body);
    if (refusal !== null) return refusal;
    if ("status" in lines) return lines;
    if (lines.length === 0) return SERVED;
    const limiter = batchLimiters.get(node) ??
      new BatchLimiter(() => world.machine(world.indexOf(node)).replica?.requestsLimit ?? Infinity);
    batchLimiters.set(node, limiter);
    const send = ({ call }: Line, end: OnAnswer): Wait =>
      this.answerEarly(
        request,
        node,
        end,
        () => "status" in call ? call : this.sendCall(request, node, "line", call, end),
      );
    const server = {
      limiter,
      queries,
      decoded: Uint8Array.fromBase64,
      requestBytesMax: config.requestBytesMax,
      send,
    };
    return limiter.refusalOf(lines) ?? sendBatch(request, lines, server, end);
  }

  private sendCall(
    request: NodeRequest,
    node: string,
    head: CallSource,
    asked: LineCall,
    end: OnAnswer,
  ): HttpAnswer | Wait {
    const { key, token, value } = asked;
    const contextOf = token === null ? null : this.open(key, token);
    if (value.length > VALUE_BYTES_MAX) return tooLarge(value.length);
    return asked.replace
      ? this.sendReplace(request, node, head, asked, end)
      : this.sendOperation(request, node, head, { ...asked, contextOf }, end);
  }

  /** `contextOf` is the start time of the operation whose context the call sends, if it has one. */
  private sendOperation(
    request: NodeRequest,
    node: string,
    head: CallSource,
    asked: LineCall & { readonly contextOf: number | null },
    end: OnAnswer,
  ): Wait {
    const { live, shared } = this;
    const { method, key, options, contextOf, contentType, value: bytes } = asked;
    const text = textIn(bytes);
    const base64 = bytes.toBase64();
    const valueField = text === null ? { valueBase64: base64 } : { value: text };
    const value = method === "put" ? valueField : {};
    const act = ACTS[method][contextOf === null ? 0 : 1];
    const given = { act, key, node, options, ...value, ...contextOf !== null && { contextOf } };
    const wait = this.ask(
      request,
      given,
      end,
      (reply, operation) => end(this.answerTo(head, asked, operation, reply as ClientReply)),
    );
    if (!live.isOver) {
      shared.values.set(live.run.driver.history.size, { value: base64, contentType });
    }
    return wait;
  }

  /** Carries out a put with `replace`. The run records it as a get and a put. */
  private sendReplace(
    request: NodeRequest,
    node: string,
    head: CallSource,
    asked: LineCall,
    end: OnAnswer,
  ): Wait {
    const { live, shared } = this;
    const { key, options } = asked;
    const { timeoutMs = live.scenario.config.timeoutMs } = options;
    const startedMs = this.nowMs();
    // The client is connected from the get on, so a node that goes down cannot refuse the put.
    const endPut: OnAnswer = (answer) =>
      end("error" in answer && answer.definite ? connectionFailed(node, "reset") : answer);
    let isKept = true;
    let wait = this.ask(request, { act: "get", key, node, options }, end, (reply, get) => {
      const tookMs = this.nowMs() - startedMs;
      const put = putAfter(asked, reply as ReadReply | ErrorReply, tookMs, timeoutMs);
      if ("status" in put) return end(put);
      const contextOf = reply.status === "read" && reply.context !== null ? get.startedAt : null;
      const rest = { ...request, timeoutMs: Math.max(0, request.timeoutMs - tookMs) };
      wait = this.sendOperation(rest, node, head, { ...put, contextOf }, endPut);
      wait.keepAlive(isKept);
      const sender = shared.senders.get(get.id);
      if (sender !== undefined) shared.senders.set(live.run.driver.history.size, sender);
    });
    return { cancel: () => wait.cancel(), keepAlive: (kept) => wait.keepAlive(isKept = kept) };
  }

  private sendForListing(
    request: NodeRequest,
    node: string,
    { query }: Target,
    end: OnAnswer,
  ): HttpAnswer | Wait {
    if (METHODS[request.method] !== "get") return notAllowed(request, ["GET", "POST"]);
    const { method, prefix, start, limit, ...options } = readListRequest(
      query,
      this.live.scenario.config,
    );
    const given = { act: method, key: prefix, page: { start, limit }, node, options };
    return this.ask(
      request,
      given,
      end,
      (reply) => end(listAnswer(prefix, reply as ListReply | ErrorReply)),
    );
  }

  /** Adds the request to the run as an operation. `onFailure` is called if no reply arrives. */
  private ask(
    { timeoutMs }: NodeRequest,
    given: Omit<ScriptedOperation, "atUs" | "client">,
    onFailure: (why: Refusal) => void,
    onReply: (reply: ClientReply | ListReply, operation: Operation) => void,
  ): Wait {
    const { client, live, shared } = this;
    const waitMs = Math.min(timeoutMs, DURATION_MS_MAX);
    const wait = live.request({ ...given, client, waitMs }, (operation, outcome) => {
      if (outcome === null) onFailure(timedOut(given.node, waitMs));
      else if (outcome.kind !== "reply") onFailure(connectionFailed(given.node, outcome.kind));
      else onReply(outcome.reply, operation);
    });
    const id = live.run.driver.history.size;
    if (live.isOver) return wait;
    // An operation stops keeping the run alive only when its caller aborts, so record the abort.
    const keepAlive = (isKept: boolean): void => {
      if (!isKept) shared.aborted.add(id);
      wait.keepAlive(isKept);
    };
    return { ...wait, keepAlive };
  }

  /**
   * Returns the start time of the request that returned a context token, which is how a scenario
   * refers to a context. Throws {@link TargetError} if the token is unknown or belongs to another
   * key.
   */
  private open(key: string, token: string): number {
    const context = this.shared.contexts.get(token);
    if (context === undefined) throw new TargetError(CONTEXT_REFUSALS.unknown);
    if (context.key !== key) throw new TargetError(CONTEXT_REFUSALS.ofAnotherKey);
    return this.returnedAt.get(token) ?? context.atUs;
  }

  private seal({ id, key, startedAt }: Operation, context: CausalContext): SealedContext {
    const { tokens, contexts } = this.shared;
    const content = JSON.stringify([key, context]);
    const token = tokens.get(content) ?? `context-${id}`;
    tokens.set(content, token);
    contexts.set(token, { key, atUs: startedAt });
    this.returnedAt.set(token, startedAt);
    return { token, tag: token };
  }

  private answerTo(
    head: CallSource,
    asked: KeyRequest,
    operation: Operation,
    stored: ClientReply,
  ): HttpAnswer {
    const { returned } = operation;
    const reply: ClientReply = stored.status !== "read" ? stored : {
      ...stored,
      siblings: stored.siblings.map((version, i) => ({
        ...version,
        ...this.shared.values.get(returned[i] ?? 0),
      })),
    };
    return keyAnswer(head, asked, reply, {
      config: this.live.scenario.config,
      tokens: { seal: (_key, context) => this.seal(operation, context) },
      decoded: Uint8Array.fromBase64,
    });
  }

  /** Answers `/health`, `/ready` and `/ring` from the node's state. Any other path is not found. */
  private describe({ method, url }: NodeRequest, node: string, path: string): HttpAnswer {
    const { replica } = this.live.world.machine(this.live.world.indexOf(node));
    if (replica === null || path === "/health") return jsonAnswer({ status: "alive" });
    if (path === "/ready") {
      return replica.isReady
        ? jsonAnswer({ status: "ready" })
        : problemAnswer("not-ready", "the node is starting");
    }
    if (path !== "/ring") {
      const served = "a simulated node has only /kv, /ring, /health and /ready";
      return problemAnswer("not-found", `there is nothing at ${method} ${path}: ${served}`);
    }
    const { ring, membership } = replica;
    const members = membership.entries().filter(({ member }) => membership.isActive(member.id))
      .map(({ member }) => ({ ...member, url: isUrl(url) ? urlOf(member.id) : member.id }));
    return jsonAnswer({ ...ring.state, members, ringVersion: ring.version, n: ring.n });
  }
}

/** Tells a URL from a node id with a path. Keys are percent-encoded, so a path has no colon. */
function isUrl(address: string): boolean {
  return address.includes("://");
}

/** Returns a request's method, URL and headers. Header values are trimmed, as HTTP trims them. */
function headOf({ method, url, headers }: NodeRequest): RequestHead {
  return { method, url, headers: { get: (name) => headers?.[name.toLowerCase()]?.trim() ?? null } };
}

function notAllowed({ method }: NodeRequest, methods: readonly string[]): HttpAnswer {
  const allow = allowOf(methods);
  return problemAnswer("method-not-allowed", wrongMethod(method, allow), {}, { allow });
}
